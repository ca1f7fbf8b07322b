#pragma once
// The program's allocator: mimalloc in place of the C library's, except under a sanitizer. The
// memory of a Raft snapshot is released without a pause, on whatever thread it is freed.

#include <cstdint>

namespace dogfs::tool {

// Call it first in main(). Pages that were freed are kept for a quarter of a second: transfer
// buffers are reused within that time, and would otherwise be mapped anew.
void set_up_allocator();

// For a process that computes for long: its heap gets transparent huge pages, where the kernel
// offers them, and keeps freed memory. Further calls do nothing. Not thread-safe.
void prefer_huge_pages();

// Bytes that this thread has allocated and nobody has freed; the allocator's own overhead and
// caches are not counted.
uint64_t allocated_bytes();

// Returns all cached free memory to the system now, including that of ended threads.
void give_back_freed_memory();

}  // namespace dogfs::tool
