#include "tools/free_lists/free_lists.h"

#ifdef DOGFS_SANITIZER_ALLOCATES

void dogfs::tool::empty_free_lists() {}

#else

#include <algorithm>
#include <array>
#include <cstddef>
#include <new>
#include <utility>

#include <mimalloc.h>

#include "core/base/thread_work.h"

namespace dogfs::tool {
namespace {

// The size classes. They are no coarser than mimalloc's, so rounding up wastes no memory.
constexpr size_t kFineStep = 16;
constexpr size_t kFineBytesMax = 1024;
constexpr size_t kCoarseStep = 256;
constexpr size_t kListedBytesMax = 8192;
constexpr size_t kFineLists = kFineBytesMax / kFineStep;
constexpr size_t kLists = kFineLists + (kListedBytesMax - kFineBytesMax) / kCoarseStep;
// The limits of one list. All lists of a thread together hold at most 5 MiB.
constexpr size_t kListBytesMax = size_t{64} * 1024;
constexpr size_t kListBlocksMax = 256;

struct FreeBlock {
  FreeBlock* next;
};
struct FreeList {
  FreeBlock* first = nullptr;
  size_t room = 0;  // how many more blocks the list accepts
};
constinit thread_local std::array<FreeList, kLists> free_lists;

constexpr bool has_list(size_t bytes) { return bytes - 1 < kListedBytesMax; }

constexpr size_t list_of(size_t bytes) {
  if (bytes <= kFineBytesMax) return (bytes - 1) / kFineStep;
  return kFineLists + (bytes - kFineBytesMax - 1) / kCoarseStep;
}

constexpr size_t block_bytes(size_t list) {
  if (list < kFineLists) return (list + 1) * kFineStep;
  return kFineBytesMax + (list - kFineLists + 1) * kCoarseStep;
}
static_assert(list_of(kListedBytesMax) == kLists - 1 && block_bytes(kLists - 1) == kListedBytesMax);

// While this object lives, the free lists of its thread accept blocks.
struct OpenLists {
  OpenLists() {
    for (size_t list = 0; list < kLists; ++list)
      free_lists[list].room = std::min(kListBytesMax / block_bytes(list), kListBlocksMax);
  }
  ~OpenLists() {
    empty_free_lists();
    free_lists = {};
  }
  OpenLists(const OpenLists&) = delete;
  OpenLists& operator=(const OpenLists&) = delete;
};

void* take_block(size_t bytes) {
  if (!has_list(bytes)) return ::mi_new(bytes);
  const size_t index = list_of(bytes);
  FreeList& list = free_lists[index];
  if (list.first == nullptr) return ::mi_new(block_bytes(index));
  ++list.room;
  return std::exchange(list.first, list.first->next);
}

void keep_block(void* block, size_t bytes) {
  if (block == nullptr || !has_list(bytes)) return ::mi_free(block);
  FreeList& list = free_lists[list_of(bytes)];
  if (list.room == 0) return ::mi_free(block);
  --list.room;
  list.first = new (block) FreeBlock{list.first};
}

constexpr bool is_usual(std::align_val_t alignment) {
  return static_cast<size_t>(alignment) <= __STDCPP_DEFAULT_NEW_ALIGNMENT__;
}

// The nothrow allocation. It also rounds up, since a sized delete may put the block on a free list.
void* try_block(size_t bytes, std::align_val_t alignment) {
  ++thread_work.allocations;
  return ::mi_new_aligned_nothrow(has_list(bytes) ? block_bytes(list_of(bytes)) : bytes,
                                  static_cast<size_t>(alignment));
}

}  // namespace

void empty_free_lists() {
  for (FreeList& list : free_lists)
    for (; list.first != nullptr; ++list.room)
      ::mi_free(std::exchange(list.first, list.first->next));
}

}  // namespace dogfs::tool

// Unsized deletes and the array forms bypass the free lists, and go to mimalloc.

void* operator new(size_t bytes) {
  ++dogfs::thread_work.allocations;
  return dogfs::tool::take_block(bytes);
}

void* operator new[](size_t bytes) {
  ++dogfs::thread_work.allocations;
  return ::mi_new(bytes);
}

// With -fcoro-aligned-allocation the frames of coroutines come here, and hardly anything else.
void* operator new(size_t bytes, std::align_val_t alignment) {
  if (!dogfs::tool::is_usual(alignment))
    return ::mi_new_aligned(bytes, static_cast<size_t>(alignment));
  if (dogfs::thread_work.frames++ == 0) {
    thread_local const dogfs::tool::OpenLists open;
  }
  return dogfs::tool::take_block(bytes);
}

void* operator new(size_t bytes, const std::nothrow_t& /*tag*/) noexcept {
  return dogfs::tool::try_block(bytes, std::align_val_t{__STDCPP_DEFAULT_NEW_ALIGNMENT__});
}

void* operator new(size_t bytes, std::align_val_t alignment,
                   const std::nothrow_t& /*tag*/) noexcept {
  return dogfs::tool::try_block(bytes, alignment);
}

void operator delete(void* block) noexcept { ::mi_free(block); }

void operator delete[](void* block) noexcept { ::mi_free(block); }

void operator delete[](void* block, size_t /*bytes*/) noexcept { ::mi_free(block); }

void operator delete(void* block, std::align_val_t /*alignment*/) noexcept { ::mi_free(block); }

void operator delete(void* block, size_t bytes) noexcept { dogfs::tool::keep_block(block, bytes); }

void operator delete(void* block, size_t bytes, std::align_val_t alignment) noexcept {
  if (!dogfs::tool::is_usual(alignment)) return ::mi_free(block);
  dogfs::tool::keep_block(block, bytes);
}

#endif
