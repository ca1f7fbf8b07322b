#include "tools/dogfs/local_paths.h"

#include <cerrno>
#include <filesystem>

#include <glob.h>
#include <sys/stat.h>
#include <unistd.h>

#include "tools/dogfs/system_error.h"

namespace dogfs::tool {
namespace {

bool is_there(const std::string& path) {
  struct stat status{};
  return path == "-" || ::lstat(path.c_str(), &status) == 0;
}

Result<std::vector<std::string>> expand(const std::string& pattern) {
  ::glob_t found{};
  const int failure = ::glob(pattern.c_str(), GLOB_ERR, nullptr, &found);
  std::vector<std::string> paths(found.gl_pathv, found.gl_pathv + found.gl_pathc);
  ::globfree(&found);
  if (failure == GLOB_NOMATCH) return fail(Code::kNotFound, "no file matches {}", pattern);
  if (failure != 0) return fail(Code::kIo, "{}: a directory cannot be read", pattern);
  return paths;
}

}  // namespace

Result<void> check_local_path(const std::string& path) {
  if (!path.empty()) return {};
  return fail(Code::kInvalid,
              "the local path is empty; write one like photos, or . for this directory");
}

Result<std::vector<std::string>> expand_local_paths(const std::vector<std::string>& typed) {
  std::vector<std::string> paths;
  for (const std::string& path : typed) {
    TRY_VOID(check_local_path(path));
    if (is_there(path) || path.find_first_of("*?[") == std::string::npos) {
      paths.push_back(path);
      continue;
    }
    TRY(found, expand(path));
    paths.insert(paths.end(), found.begin(), found.end());
  }
  return paths;
}

bool is_local_directory(const std::string& path) {
  std::error_code error;
  return path != "-" && std::filesystem::is_directory(path, error);
}

Result<uint64_t> local_file_bytes(const std::string& path) {
  struct stat status{};
  if (::stat(path.c_str(), &status) != 0) return fail_errno(errno, path);
  return static_cast<uint64_t>(status.st_size);
}

std::optional<int> output_descriptor(const std::string& path) {
  if (path == "-") return STDOUT_FILENO;
  constexpr int kLinksMax = 40;  // path_resolution(7)
  std::error_code error;
  std::filesystem::path link = path;
  for (int i = 0; i < kLinksMax && is_symlink(link, error); ++i) {
    if (equivalent(link.parent_path(), "/proc/self/fd", error) && is_regular_file(link, error))
      return std::stoi(link.filename());
    link = link.parent_path() / read_symlink(link, error);
  }
  return std::nullopt;
}

}  // namespace dogfs::tool
