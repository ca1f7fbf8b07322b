#pragma once
// The resource usage of this or any other process, as the kernel counts it (proc(5)). For
// benchmarks; CPU time is read from the process's CPU clock, and includes all threads.

#include <cstdint>

#include <sys/types.h>

namespace dogfs::tool {

struct ProcessUsage {
  uint64_t cpu_us = 0;             // user and system time
  uint64_t peak_memory_bytes = 0;  // highest resident set (VmHWM)
  uint64_t memory_bytes = 0;       // resident now (VmRSS)
};

// Zeros for a process that is gone.
ProcessUsage process_usage(pid_t pid);

// Resets the peak memory figure of the process.
void forget_peak(pid_t pid);

}  // namespace dogfs::tool
