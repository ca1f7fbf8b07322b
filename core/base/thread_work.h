#pragma once
// ThreadWork: per-thread counters of allocations, copies and checksums. The simulator checks these
// counts against upper limits (sim/run/runner/costs). No decision of a node depends on them.

#include <cstdint>

namespace dogfs {

struct ThreadWork {
  // `frames` and `allocations` stay 0 in a program that does not link tools/free_lists.
  uint64_t frames = 0;       // coroutine frames allocated
  uint64_t allocations = 0;  // calls of operator new, excluding coroutine frames
  // Bytes of file contents and message bodies that DogFS's own code has copied.
  uint64_t copied_bytes = 0;
  uint64_t checksummed_bytes = 0;  // bytes passed through CRC32C
};

inline constinit thread_local ThreadWork thread_work;

}  // namespace dogfs
