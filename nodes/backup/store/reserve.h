#pragma once
// The reserve: filler objects that hold space in a store. A prune must write before it can delete,
// so it deletes the reserve when the store is full. No backup depends on these objects.

#include <cstdint>

#include "nodes/backup/store/repository.h"

namespace dogfs::backup {

inline constexpr uint64_t kStoreBytesPerReserveByte = 16;

// Resizes the space set aside for prunes to match the store's size, if it can. Needs load_index().
Task<> adjust_reserve(Repository& repository);
Task<Result<void>> release_reserve(Repository& repository);
// Deletes the unfinished objects that killed runs have left in a local directory.
Task<Result<void>> remove_partial_objects(Repository& repository);

}  // namespace dogfs::backup
