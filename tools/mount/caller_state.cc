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

bool proc_shows_own_namespace() {
  std::error_code ignored;
  return std::filesystem::read_symlink("/proc/self", ignored) == std::to_string(::getpid());
}

}  // namespace

// The kernel turns each fatal signal into SIGKILL for all threads. Reading "stat" instead of
// "status" would wait for a thread in execve(2), which may wait for the mount to close a file.
CallerState state_of_caller(uint32_t thread) {
  if (thread == 0 || !proc_shows_own_namespace()) return CallerState::kUnknown;
  std::ifstream status("/proc/" + std::to_string(thread) + "/status");
  if (!status) return CallerState::kUnknown;
  uint64_t pending = 0;
  bool has_memory = false;
  for (std::string line; std::getline(status, line);) {
    if (line.starts_with("VmSize:")) has_memory = true;
    if (line.starts_with("SigPnd:") || line.starts_with("ShdPnd:"))
      pending |= std::strtoull(&line[line.find(':') + 1], nullptr, 16);
  }
  if ((pending & bit_of_signal(SIGKILL)) != 0) return CallerState::kKilled;
  if (has_memory) return CallerState::kAlive;
  const uint64_t ending = bit_of_signal(SIGHUP) | bit_of_signal(SIGINT) | bit_of_signal(SIGTERM);
  return (pending & ending) != 0 ? CallerState::kKilled : CallerState::kExiting;
}

}  // namespace dogfs::tool
