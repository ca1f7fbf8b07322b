#include "tools/mount/caller_state.h"

#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <string>
#include <system_error>

#include <unistd.h>

namespace dogfs::tool {
namespace {

constexpr uint64_t bit_of_signal(int signal) { return uint64_t{1} << (signal - 1); }

// The default action of these signals does not end a process.
constexpr uint64_t kHarmlessSignals = bit_of_signal(SIGCHLD) | bit_of_signal(SIGCONT) |
                                      bit_of_signal(SIGURG) | bit_of_signal(SIGWINCH) |
                                      bit_of_signal(SIGSTOP) | bit_of_signal(SIGTSTP) |
                                      bit_of_signal(SIGTTIN) | bit_of_signal(SIGTTOU);

}  // namespace

bool proc_shows_own_namespace() {
  std::error_code ignored;
  return std::filesystem::read_symlink("/proc/self", ignored) == std::to_string(::getpid());
}

// Checks all fatal signals, since those that dump core or follow a handled signal do not turn into
// SIGKILL. Reading "stat" instead of "status" would wait for a thread in execve(2), which may wait
// for the mount to close a file.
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
