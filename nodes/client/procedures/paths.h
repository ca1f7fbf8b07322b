#pragma once
// Joins and splits paths of the cluster, which are absolute and normal (core/namespace/api/path.h).
// Pure.

#include <string>
#include <string_view>

namespace dogfs::procedures {

// Holds removed files until they expire. Removing a file there is final.
inline constexpr std::string_view kTrashPath = "/.trash";

// "/a" and "b/c" give "/a/b/c". An empty `path` gives the directory itself.
inline std::string path_below(std::string_view directory, std::string_view path) {
  if (path.empty()) return std::string(directory);
  std::string out(directory == "/" ? "" : directory);
  return out.append("/").append(path);
}

// The parent of "/" is "/".
inline std::string parent_path(std::string_view path) {
  const size_t slash = path.rfind('/');
  return std::string(slash == 0 || slash == path.npos ? "/" : path.substr(0, slash));
}

// Whether `path` is strictly below `directory`.
inline bool is_below(std::string_view path, std::string_view directory) {
  return path.size() > directory.size() && path.starts_with(directory) &&
         path[directory.size()] == '/';
}

}  // namespace dogfs::procedures
