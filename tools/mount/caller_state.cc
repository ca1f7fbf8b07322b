#include "tools/mount/caller_state.h"

#include <array>
#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <string>
#include <string_view>
#include <system_error>

#include <fcntl.h>
#include <sys/syscall.h>
#include <sys/utsname.h>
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

// Linux looks up only the last name of a path in these functions. They are no stable interface, but
// a renamed function costs only a query.
bool shows_last_name(std::string_view stack) {
  return stack.contains(" fuse_atomic_open+") || stack.contains(" lookup_one_qstr_excl+") ||
         stack.contains(" __lookup_hash+");
}

// Before Linux 5.7, execve(2) holds the lock of "syscall" and "stack" while it waits for a lookup.
// Since then it takes that lock after its lookups, and after all other threads have ended.
bool shows_calls_without_deadlock() {
  utsname system{};
  return ::uname(&system) == 0 && ::strverscmp(system.release, "5.7") >= 0;
}

}  // namespace

bool CallerCalls::is_creating(uint32_t thread) {
  if (thread != thread_) {
    if (::geteuid() != 0 || !shows_calls_without_deadlock() || !proc_shows_own_namespace())
      return false;
    const std::string folder = "/proc/" + std::to_string(thread);
    call_ = Descriptor(::open((folder + "/syscall").c_str(), O_RDONLY | O_CLOEXEC));
    stack_ = Descriptor(::open((folder + "/stack").c_str(), O_RDONLY | O_CLOEXEC));
    thread_ = thread;
  }
  std::array<char, 1024> text{};
  const auto load = [&](const Descriptor& file) {
    text.fill('\0');
    if (::pread(file.get(), text.data(), text.size() - 1, 0) >= 0) return true;
    // A refusal is not repeated, since a security module may log each.
    if (errno == ESRCH) thread_ = 0;
    call_.close();
    return false;
  };
  return load(call_) && shows_creation(text.data()) && load(stack_) && shows_last_name(text.data());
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
