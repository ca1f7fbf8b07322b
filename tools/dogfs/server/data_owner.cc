#include "tools/dogfs/server/data_owner.h"

#include <filesystem>
#include <optional>

#include <fmt/format.h>
#include <pwd.h>
#include <sys/stat.h>
#include <unistd.h>

#include "tools/client/shell_word.h"

namespace dogfs::tool {
namespace fs = std::filesystem;

namespace {

std::string user_name(uid_t user) {
  const passwd* known = ::getpwuid(user);
  return known != nullptr ? known->pw_name : fmt::format("user {}", user);
}

// The owner, if it is another user and this process may not use the path for that reason.
std::optional<uid_t> blocking_owner(const fs::path& path) {
  struct stat status{};
  if (::stat(path.c_str(), &status) != 0 || status.st_uid == ::geteuid()) return std::nullopt;
  const int wanted = R_OK | W_OK | (S_ISDIR(status.st_mode) ? X_OK : 0);
  if (::eaccess(path.c_str(), wanted) == 0 || errno != EACCES) return std::nullopt;
  return status.st_uid;
}

std::string owned_by_another(const fs::path& directory) {
  const auto text = [&](const fs::path& path, uid_t owner) {
    return fmt::format("{} belongs to {}, and this server runs as {}: chown -R {} {}",
                       path.string(), user_name(owner), user_name(::geteuid()), ::geteuid(),
                       as_shell_word(directory.string()));
  };
  if (const auto owner = blocking_owner(directory)) return text(directory, *owner);
  std::error_code error;
  for (fs::directory_iterator entry(directory, error), end; !error && entry != end;
       entry.increment(error)) {
    if (entry->path().filename() == "lost+found") continue;  // belongs to the file system
    if (const auto owner = blocking_owner(entry->path())) return text(entry->path(), *owner);
  }
  return "";
}

}  // namespace

std::vector<std::string> owned_by_others(const std::vector<std::string>& directories) {
  std::vector<std::string> found;
  for (const auto& directory : directories)
    if (auto text = owned_by_another(directory); !text.empty()) found.push_back(std::move(text));
  return found;
}

}  // namespace dogfs::tool
