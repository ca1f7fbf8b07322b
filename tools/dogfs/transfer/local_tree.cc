#include "tools/dogfs/transfer/local_tree.h"

#include <cerrno>
#include <filesystem>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/env/compute.h"
#include "core/env/env.h"
#include "nodes/client/procedures/part_name.h"
#include "tools/dogfs/cli/system_error.h"
#include "tools/dogfs/transfer/carried_attributes.h"
#include "tools/dogfs/transfer/local_file.h"
#include "tools/dogfs/transfer/local_links.h"

namespace dogfs::tool {
namespace {

namespace fs = std::filesystem;

class Walk {
 public:
  Walk(fs::path top, Selection selection, Symlinks links)
      : top_(std::move(top)), selection_(std::move(selection)), links_(links) {}

  Result<WalkedTree> run() {
    struct stat status{};
    if (::stat(top_.c_str(), &status) == 0)
      found_.top = preserved_attributes(status, top_.string());
    std::vector<std::string> directories{""};
    while (!directories.empty()) {
      const std::string below = std::move(directories.back());
      directories.pop_back();
      std::error_code error;
      fs::directory_iterator entries(top_ / below, error);
      for (; !error && entries != fs::directory_iterator(); entries.increment(error))
        if (auto directory = add(below, entries->path().filename().string()))
          directories.push_back(*std::move(directory));
      if (!error) continue;
      const auto failure =
          fail_errno(error.value(), (below.empty() ? top_ : top_ / below).string());
      if (below.empty()) return failure;
      found_.unreadable.push_back(failure.error());
    }
    sort_tree(found_.tree);
    return std::move(found_);
  }

 private:
  // Adds an entry. Returns its relative path if it is a directory to descend into.
  std::optional<std::string> add(const std::string& below, const std::string& name) {
    if (procedures::is_leftover_partial_file(name)) return std::nullopt;
    const std::string path = below.empty() ? name : below + "/" + name;
    const std::string full = (top_ / path).string();
    struct stat own{};
    struct stat meant{};
    const bool there = ::lstat(full.c_str(), &own) == 0;
    if (there && S_ISLNK(own.st_mode) && links_ == Symlinks::kKept) return add_link(path, full);
    if (there && S_ISLNK(own.st_mode) && ::access(full.c_str(), F_OK) != 0 && errno == ENOENT)
      return skip(path, "is a link that leads nowhere");
    if (!there || ::stat(full.c_str(), &meant) != 0) {
      const int error = errno;
      if (selection_.enters(path)) found_.unreadable.push_back(fail_errno(error, full).error());
      return std::nullopt;
    }
    const bool directory = S_ISDIR(meant.st_mode);
    if (directory && S_ISLNK(own.st_mode)) return skip(path, "is a link to a directory", true);
    if (!directory && !S_ISREG(meant.st_mode)) return skip(path, "is neither file nor directory");
    found_.tree.push_back({.path = path,
                           .directory = directory,
                           .bytes = directory ? 0 : static_cast<uint64_t>(meant.st_size),
                           .attributes = preserved_attributes(meant, full)});
    return directory && selection_.enters(path) ? std::optional(path) : std::nullopt;
  }

  std::nullopt_t add_link(const std::string& path, const std::string& full) {
    auto link = read_local_link(full);
    if (link) {
      link->path = path;
      found_.tree.push_back(*std::move(link));
    } else {
      found_.unreadable.push_back(std::move(link).error());
    }
    return std::nullopt;
  }

  std::nullopt_t skip(const std::string& path, std::string_view why,
                      bool links_to_directory = false) {
    const std::string text = fmt::format("{} {}: left out", (top_ / path).string(), why);
    found_.special.push_back({path, {Code::kUnsupported, text}, links_to_directory});
    return std::nullopt;
  }

  const fs::path top_;
  const Selection selection_;
  const Symlinks links_;
  WalkedTree found_;
};

Result<void> finish_directories(const fs::path& top, const Tree& directories) {
  for (auto entry = directories.rbegin(); entry != directories.rend(); ++entry) {
    const fs::path path = entry->path.empty() ? top : top / entry->path;
    TRY_VOID(sync_directory(path));
    const auto& mode = entry->attributes.mode;
    const auto& modified = entry->attributes.modified;
    if (mode && ::chmod(path.c_str(), *mode & 0777) != 0) return fail_errno(errno, path.string());
    if (!modified) continue;
    const timespec times[] = {{.tv_sec = 0, .tv_nsec = UTIME_OMIT}, to_timespec(*modified)};
    if (::utimensat(AT_FDCWD, path.c_str(), times, 0) != 0) return fail_errno(errno, path.string());
  }
  TRY_VOID(sync_directory(top));
  return sync_directory(top.parent_path());
}

Result<void> remove_now(const std::string& path) {
  std::error_code error;
  fs::remove_all(path, error);
  if (error) return fail_errno(error.value(), path);
  return {};
}

}  // namespace

Task<Result<WalkedTree>> walk_local_tree(Env& env, std::string directory, Selection selection,
                                         Symlinks links) {
  return offload(env, 0,
                 [directory = std::move(directory), selection = std::move(selection), links] {
                   return Walk(directory, selection, links).run();
                 });
}

Result<bool> make_local_directory(const std::string& path, std::optional<uint16_t> mode) {
  fs::path directory = path;
  if (!directory.has_filename()) directory = directory.parent_path();  // drop a trailing slash
  const fs::path above = directory.parent_path();
  std::error_code error;
  if (!above.empty() && !fs::exists(above, error)) {
    if (auto made = make_local_directory(above); !made) return made;
    TRY_VOID(sync_directory(above.parent_path()));
  }
  if (::mkdir(directory.c_str(), (mode.value_or(0777) & 0777) | S_IRWXU) == 0) return true;
  const int failure = errno;
  if (failure == EEXIST && fs::is_directory(directory, error)) return false;
  return fail_errno(failure, path);
}

Task<Result<void>> finish_local_directories(Env& env, std::string top, Tree directories) {
  return offload(env, 0, [top = std::move(top), directories = std::move(directories)] {
    return finish_directories(top, directories);
  });
}

Result<void> set_local_mode(const std::string& path, uint16_t mode) {
  if (::chmod(path.c_str(), mode) == 0 || errno == EPERM) return {};
  return fail_errno(errno, path);
}

Task<Result<void>> remove_local(Env& env, std::string path) {
  return offload(env, 0, [path = std::move(path)] { return remove_now(path); });
}

Task<Result<void>> replace_local(Env& env, std::string from, std::string path) {
  return offload(env, 0, [from = std::move(from), path = std::move(path)]() -> Result<void> {
    const std::string old = from + ".old";
    TRY_VOID(remove_now(old));
    if (::rename(path.c_str(), old.c_str()) != 0) return fail_errno(errno, path);
    if (::rename(from.c_str(), path.c_str()) != 0) {
      const int error = errno;
      (void)::rename(old.c_str(), path.c_str());
      return fail_errno(error, path);
    }
    TRY_VOID(sync_directory(fs::path(path).parent_path()));
    return remove_now(old);
  });
}

}  // namespace dogfs::tool
