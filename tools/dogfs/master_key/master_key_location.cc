#include "tools/dogfs/master_key/master_key_location.h"

#include <array>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstdlib>
#include <optional>
#include <thread>

#include <CLI/CLI.hpp>
#include <fcntl.h>
#include <linux/limits.h>
#include <openssl/rand.h>
#include <poll.h>
#include <spawn.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "core/base/check.h"
#include "core/base/saved_text.h"
#include "core/base/time.h"
#include "core/encryption/master_keys.h"
#include "tools/dogfs/cli/settings/text_file.h"
#include "tools/dogfs/cli/system_error.h"

namespace dogfs::tool {
namespace {

namespace fs = std::filesystem;
using SteadyTime = std::chrono::steady_clock::time_point;

constexpr size_t kKeyTextBytesMax = size_t{64} * 1024;
constexpr auto kKeyReadLimit = 10s;

// Does not reap the child, so the caller can still wait for it.
bool has_ended(pid_t child) {
  siginfo_t info{};
  return ::waitid(P_PID, static_cast<id_t>(child), &info, WEXITED | WNOHANG | WNOWAIT) == 0 &&
         info.si_pid != 0;
}

// Reads until EOF or until the process `writer` exits, since a daemon that it started may keep the
// pipe open. Closes the descriptor.
Result<std::string> read_and_close(int descriptor, SteadyTime deadline, pid_t writer = 0) {
  constexpr auto kLookEvery = 20ms;
  std::string text;
  std::array<char, 4096> piece{};
  int error = 0;
  for (ssize_t count = 1; count != 0 && error == 0;) {
    const auto left =
        std::chrono::ceil<std::chrono::milliseconds>(deadline - std::chrono::steady_clock::now());
    pollfd readable{.fd = descriptor, .events = POLLIN, .revents = 0};
    const bool ended = writer != 0 && has_ended(writer);
    if (left <= 0ms || text.size() > kKeyTextBytesMax) {
      error = left <= 0ms ? ETIMEDOUT : EFBIG;
    } else if (::poll(&readable, 1, static_cast<int>(std::min(left, kLookEvery).count())) > 0) {
      count = ::read(descriptor, piece.data(), piece.size());
      if (count > 0) text.append(piece.data(), static_cast<size_t>(count));
      if (count < 0 && errno != EINTR && errno != EAGAIN) error = errno;
    } else if (ended) {
      break;
    }
  }
  ::close(descriptor);
  if (error != 0) return fail_errno(error, "it cannot be read");
  return text;
}

Result<std::string> read_key_file(const std::string& path, SteadyTime deadline) {
  const int descriptor = ::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK);
  if (descriptor < 0) return fail_errno(errno, "it cannot be opened");
  return read_and_close(descriptor, deadline);
}

// The shell gets its own process group, and no descriptor of the server but standard error.
Result<pid_t> start_shell(std::string command, int output) {
  posix_spawn_file_actions_t files;
  posix_spawn_file_actions_init(&files);
  posix_spawn_file_actions_adddup2(&files, output, STDOUT_FILENO);
  posix_spawn_file_actions_addopen(&files, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
  posix_spawn_file_actions_addclosefrom_np(&files, STDERR_FILENO + 1);
  posix_spawnattr_t attributes;
  posix_spawnattr_init(&attributes);
  sigset_t signals;
  sigemptyset(&signals);
  posix_spawnattr_setsigmask(&attributes, &signals);
  posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETPGROUP | POSIX_SPAWN_SETSIGMASK);
  std::string shell = "/bin/sh";
  std::string option = "-c";
  const std::array<char*, 4> words{shell.data(), option.data(), command.data(), nullptr};
  pid_t child = 0;
  const int error = ::posix_spawn(&child, words[0], &files, &attributes, words.data(), environ);
  posix_spawnattr_destroy(&attributes);
  posix_spawn_file_actions_destroy(&files);
  if (error != 0) return fail_errno(error, "it cannot be started");
  return child;
}

Result<std::string> run_key_command(const std::string& command, SteadyTime deadline) {
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0) return fail_errno(errno, "it cannot be started");
  const auto child = start_shell(command, ends[1]);
  ::close(ends[1]);
  auto text = read_and_close(ends[0], deadline, child.value_or(0));
  if (!child) return fail(child.error());
  int status = 0;
  while (::waitpid(*child, &status, WNOHANG) == 0) {
    if (!text || std::chrono::steady_clock::now() >= deadline) ::kill(-*child, SIGKILL);
    std::this_thread::sleep_for(2ms);
  }
  if (!text || status == 0) return text;
  if (!WIFEXITED(status)) return fail(Code::kUnavailable, "it did not end by itself");
  return fail(Code::kUnavailable, "it ended with exit code {}", WEXITSTATUS(status));
}

// Locks the key file's directory, so that concurrent additions do not lose a key. Proceeds unlocked
// if the file system has no locks, or a server holds the lock.
class KeyDirectoryLock {
 public:
  explicit KeyDirectoryLock(const fs::path& file)
      : descriptor_(::open(file.has_parent_path() ? file.parent_path().c_str() : ".",
                           O_RDONLY | O_DIRECTORY | O_CLOEXEC)) {
    const SteadyTime deadline = std::chrono::steady_clock::now() + kKeyReadLimit;
    while (::flock(descriptor_, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK &&
           std::chrono::steady_clock::now() < deadline)
      std::this_thread::sleep_for(2ms);
  }
  ~KeyDirectoryLock() {
    if (descriptor_ >= 0) ::close(descriptor_);
  }
  KeyDirectoryLock(const KeyDirectoryLock&) = delete;
  KeyDirectoryLock& operator=(const KeyDirectoryLock&) = delete;

 private:
  const int descriptor_;
};

constexpr const char* kKeyAclAttribute = "system.posix_acl_access";

// Empty if the file has no access control list.
std::string acl_of_key_file(const fs::path& file) {
  std::string acl(XATTR_SIZE_MAX, '\0');
  const ssize_t size = ::getxattr(file.c_str(), kKeyAclAttribute, acl.data(), acl.size());
  acl.resize(size > 0 ? static_cast<size_t>(size) : 0);
  return acl;
}

// With an ACL, the group's bits of a mode are the ACL's mask (acl(5)), so the ACL comes first.
bool restore_key_readers(const fs::path& file, const struct stat& before, const std::string& acl) {
  if (acl.empty()) ::removexattr(file.c_str(), kKeyAclAttribute);  // drop an inherited ACL
  return ::chown(file.c_str(), before.st_uid, before.st_gid) == 0 &&
         (acl.empty() ||
          ::setxattr(file.c_str(), kKeyAclAttribute, acl.data(), acl.size(), 0) == 0) &&
         ::chmod(file.c_str(), before.st_mode & (S_IRWXU | S_IRGRP)) == 0;
}

}  // namespace

void add_master_key_options(CLI::App& command, MasterKeyLocation& place) {
  command.add_option("--master-key-file", place.file, kMasterKeyFileHelp);
  command.add_option("--master-key-command", place.command, kMasterKeyCommandHelp);
}

Result<MasterKeyLocation> resolve_key_location(MasterKeyLocation place) {
  if (!place.file.empty() && !place.command.empty())
    return fail(Code::kInvalid, "give only one of --master-key-file and --master-key-command");
  const char* const credentials = ::secure_getenv("CREDENTIALS_DIRECTORY");
  if (!place.empty() || credentials == nullptr) return place;
  const fs::path credential = fs::path(credentials) / "master-key";
  std::error_code error;
  if (fs::exists(credential, error)) place.file = credential.string();
  return place;
}

Result<std::string> read_master_keys(const MasterKeyLocation& place) {
  const SteadyTime deadline = std::chrono::steady_clock::now() + kKeyReadLimit;
  auto text = place.file.empty() ? run_key_command(place.command, deadline)
                                 : read_key_file(place.file, deadline);
  const auto keys = text ? encryption::MasterKeys::parse(*text) : fail(text.error());
  if (keys) return decode_saved_text(*text);
  return fail(keys.error().in(place.file.empty() ? "the master key command" : place.file));
}

Result<uint64_t> add_master_key(const fs::path& file) {
  std::error_code error;
  const fs::path target = fs::weakly_canonical(file, error);
  if (error) return fail_errno(error.value(), file.string());
  struct stat before{};
  const bool exists = ::lstat(target.c_str(), &before) == 0;
  if (exists && S_ISLNK(before.st_mode))
    return fail(Code::kPrecondition,
                "{} is a link to a file that is missing; mount its disk, or remove the link if the "
                "file is lost",
                file.string());
  if (exists && !S_ISREG(before.st_mode))
    return fail(Code::kInvalid, "{} is not a regular file; name the key's file", file.string());
  std::optional<KeyDirectoryLock> lock;
  if (exists) lock.emplace(target);
  crypto::Key key{};
  CHECK(RAND_priv_bytes(key.data(), static_cast<int>(key.size())) == 1);
  const uint64_t fingerprint = encryption::fingerprint_of(key);
  std::string text = fmt::format("# DogFS master key {:016x}\n{}\n", fingerprint,
                                 crypto::to_hex(crypto::view(key)));
  if (exists) {
    TRY(older, read_master_keys({.file = target.string()}));
    text += older;
    if (auto keys = encryption::MasterKeys::parse(text); !keys)
      return fail(keys.error().in(file.string()));
  }
  const std::string acl = acl_of_key_file(target);
  TRY_VOID(write_secret_file(target, text, exists ? Existing::kReplace : Existing::kRefuse));
  // Restore the owner and permissions, so that the server's user can still read the new file.
  if (exists && !restore_key_readers(target, before, acl))
    return fail_errno(errno, fmt::format("{} has the new key, but not its owner", file.string()));
  return fingerprint;
}

}  // namespace dogfs::tool
