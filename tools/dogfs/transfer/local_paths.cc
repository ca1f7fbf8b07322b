#include "tools/dogfs/transfer/local_paths.h"

#include <cerrno>
#include <filesystem>

#include <glob.h>
#include <sys/stat.h>

#include "tools/dogfs/cli/argument_checks.h"
#include "tools/dogfs/cli/system_error.h"

namespace dogfs::tool {
namespace {

bool local_path_exists(const std::string& path) {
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
  if (path.starts_with("dogfs:/") && !local_path_exists("dogfs:"))
    return fail(Code::kInvalid,
                "{} is a path of the cluster, but a local path is needed here; to copy within "
                "the cluster: dogfs cp",
                path);
  if (!path.empty()) return check_on_this_machine(path);
  return fail(Code::kInvalid,
              "the local path is empty; write a path like photos, or . for this directory");
}

Result<std::vector<std::string>> expand_local_paths(const std::vector<std::string>& typed) {
  std::vector<std::string> paths;
  for (const std::string& path : typed) {
    const bool pattern = path.find_first_of("*?[") != std::string::npos;
    if (!pattern || path.contains(":/")) TRY_VOID(check_local_path(path));
    if (local_path_exists(path) || !pattern) {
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

Result<void> check_not_special(const std::string& path) {
  std::error_code error;
  if (!std::filesystem::is_other(path, error)) return {};
  return fail(Code::kUnsupported, "{} is neither file nor directory: left out", path);
}

Result<uint64_t> local_file_bytes(const std::string& path) {
  struct stat status{};
  if (::stat(path.c_str(), &status) != 0) return fail_errno(errno, path);
  return static_cast<uint64_t>(status.st_size);
}

}  // namespace dogfs::tool
