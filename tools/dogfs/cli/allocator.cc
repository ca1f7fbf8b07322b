#include "tools/dogfs/cli/allocator.h"

#include <utility>

#include <sys/mman.h>

#ifdef DOGFS_SANITIZER_ALLOCATES
#include <malloc.h>
#else
#include <mimalloc.h>
#endif

#include "tools/free_lists/free_lists.h"

namespace dogfs::tool {

#ifdef DOGFS_SANITIZER_ALLOCATES

void set_up_allocator() {}

void prefer_huge_pages() {}

uint64_t allocated_bytes() {
  const auto usage = ::mallinfo2();
  return usage.uordblks + usage.hblkhd;
}

void give_back_freed_memory() { ::malloc_trim(0); }

#else

namespace {

bool add_area(const mi_heap_t*, const mi_heap_area_t* area, void*, size_t, void* sum) {
  *static_cast<uint64_t*>(sum) += area->used * area->block_size;
  return true;
}

constexpr long kKeptMs = 250;
#if MI_MALLOC_VERSION >= 212
constexpr mi_option_t kKeepOption = mi_option_purge_delay;
#else
constexpr mi_option_t kKeepOption = mi_option_decommit_delay;
#endif

}  // namespace

void set_up_allocator() { ::mi_option_set(kKeepOption, kKeptMs); }

// The allocator's own option would first take the huge pages that the machine reserves for others.
void prefer_huge_pages() {
  constexpr size_t kSegmentBytes = size_t{32} << 20;  // mimalloc takes memory in aligned segments
  constexpr size_t kArenaAlignment = 2 * kSegmentBytes;
  constexpr size_t kArenaBytes = size_t{512} << 20;
  constexpr long kLongKeptMs = 60'000;
  static bool preferred = false;
  if (std::exchange(preferred, true)) return;
  const auto round_down = [](void* address, size_t step) {
    return static_cast<char*>(address) - reinterpret_cast<uintptr_t>(address) % step;
  };
  ::mi_option_set(kKeepOption, kLongKeptMs);
  void* in_first_segment = ::mi_malloc(1);
  ::madvise(round_down(in_first_segment, kSegmentBytes), kSegmentBytes, MADV_HUGEPAGE);
  ::mi_free(in_first_segment);
  void* mapped = ::mmap(nullptr, kArenaBytes + kArenaAlignment, PROT_READ | PROT_WRITE,
                        MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
  if (mapped == MAP_FAILED) return;
  char* arena = round_down(mapped, kArenaAlignment) + kArenaAlignment;
  ::madvise(arena, kArenaBytes, MADV_HUGEPAGE);
  ::mi_manage_os_memory(arena, kArenaBytes, true, false, true, -1);
}

uint64_t allocated_bytes() {
  empty_free_lists();
  uint64_t sum = 0;
  ::mi_heap_visit_blocks(::mi_heap_get_default(), false, add_area, &sum);
  return sum;
}

void give_back_freed_memory() {
  empty_free_lists();
  ::mi_collect(true);
}

#endif

}  // namespace dogfs::tool
