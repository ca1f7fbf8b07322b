#pragma once
// Allocates the ids of files, directories and blocks, and so chooses their metadata partitions
// (../README.md, "Slots"). Access to the counters respects transaction locks.

#include <string_view>

#include "core/base/error.h"
#include "core/namespace/store/tables.h"

namespace dogfs::metadata {

// Allocates an id in a slot (metadata partition), which must have unused ids (see GroupIndex).
InodeId allocate_inode(Tables& tables, Slot slot_number);
BlockId allocate_block_id(Tables& tables, Slot slot_number);
// The id for a file or a directory that is to get this name.
FileHandle allocate_file(Tables& tables, InodeId directory, std::string_view name);
InodeId allocate_directory(Tables& tables, InodeId parent, std::string_view name);
// A hashed slot with unused ids, for a new directory whose parent is in the slot `parent`.
Slot new_directory_slot(Tables& tables, Slot parent);

Slot slot_of_name(const Tables& tables, InodeId directory, std::string_view name);
// The slot whose deletion queue takes a file or tree dropped by an operation in `applied_in`.
Slot outbox_slot(const Tables& tables, Slot applied_in, InodeId dropped);
// Fails with kUnsupported if no directory can be moved to this path.
Result<> check_place_of_tree(const Tables& tables, std::string_view path);

}  // namespace dogfs::metadata
