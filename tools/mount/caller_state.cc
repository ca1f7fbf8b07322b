#include "tools/mount/caller_state.h"

#include <array>
#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <string>
#include <system_error>

#include <fcntl.h>
#include <sys/syscall.h>
#include <unistd.h>

namespace dogfs::tool {
namespace {

constexpr uint64_t bit_of_signal(int signal) { return uint64_t{1} << (signal - 1); }

// Their default action does not end a process.
constexpr uint64_t kHarmlessSignals = bit_of_signal(SIGCHLD) | bit_of_signal(SIGCONT) |
                                      bit_of_signal(SIGURG) | bit_of_signal(SIGWINCH) |
                                      bit_of_signal(SIGSTOP) | bit_of_signal(SIGTSTP) |
                                      bit_of_signal(SIGTTIN) | bit_of_signal(SIGTTOU);

bool proc_shows_own_namespace() {
  std::error_code ignored;
  return std::filesystem::read_symlink("/proc/self", ignored) == std::to_string(::getpid());
}

// The line has the call's number, six arguments, the stack pointer and the program counter; or
// "running". A worker of io_uring shows an old call of its parent, and no program counter.
bool shows_creation(char* line) {
  std::array<uint64_t, 9> words{};
  for (uint64_t& word : words) word = std::strtoull(line, &line, 0);
  const auto is_exclusive = [](uint64_t flags) {
    return (flags & (O_CREAT | O_EXCL | O_PATH)) == (O_CREAT | O_EXCL);
  };
  if (words.back() == 0) return false;
#ifdef SYS_open
  if (words[0] == SYS_mkdir || (words[0] == SYS_open && is_exclusive(words[2]))) return true;
#endif
  return words[0] == SYS_mkdirat || (words[0] == SYS_openat && is_exclusive(words[3]));
}

}  // namespace

// The read waits for an execve(2) of that process which has passed its point of no return. But that
// point comes after the call's own lookups, and after all other threads have ended.
bool CallerCalls::is_creating(uint32_t thread) {
  if (thread != thread_) {
    if (!proc_shows_own_namespace()) return false;
    const std::string path = "/proc/" + std::to_string(thread) + "/syscall";
    file_ = Descriptor(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
    thread_ = thread;
  }
  std::array<char, 256> line{};
  if (::pread(file_.get(), line.data(), line.size() - 1, 0) > 0) return shows_creation(line.data());
  // A refusal is not repeated, since a security module may log each.
  if (errno == ESRCH) thread_ = 0;
  file_.close();
  return false;
}

// A fatal signal stays pending as it is if it dumps core, or comes after a handled signal. Reading
// "stat" instead of "status" would wait for a thread in execve(2), which may wait for the mount to
// close a file.
CallerState state_of_caller(uint32_t thread) {
  if (thread == 0 || !proc_shows_own_namespace()) return CallerState::kUnknown;
  std::ifstream status("/proc/" + std::to_string(thread) + "/status");
  if (!status) return CallerState::kUnknown;
  uint64_t pending = 0;
  uint64_t harmless = kHarmlessSignals;
  bool has_memory = false;
  for (std::string line; std::getline(status, line);) {
    const auto mask = [&line] { return std::strtoull(&line[line.find(':') + 1], nullptr, 16); };
    if (line.starts_with("VmSize:")) has_memory = true;
    if (line.starts_with("SigPnd:") || line.starts_with("ShdPnd:")) pending |= mask();
    if (line.starts_with("SigBlk:") || line.starts_with("SigIgn:") || line.starts_with("SigCgt:"))
      harmless |= mask();
  }
  if ((pending & ~harmless) != 0) return CallerState::kKilled;
  return has_memory ? CallerState::kAlive : CallerState::kExiting;
}

}  // namespace dogfs::tool
