#pragma once
// Allocates the ids of files, directories and blocks, and so chooses their slots and their groups
// (../README.md, "Slots"). The counters are read and written through the guard.

#include <string_view>

#include "core/base/error.h"
#include "core/namespace/store/tables.h"

namespace dogfs::metadata {

// The slot must have unused ids: see GroupIndex::has_inodes() and has_blocks().
InodeId allocate_inode(Tables& tables, Slot slot_number);
BlockId allocate_block_id(Tables& tables, Slot slot_number);
// The id for a file or a directory that is to get this name.
FileHandle allocate_file(Tables& tables, InodeId directory, std::string_view name);
InodeId allocate_directory(Tables& tables, InodeId parent, std::string_view name);
// A hashed slot with unused ids, for a new directory whose parent is in the slot `parent`.
Slot new_directory_slot(Tables& tables, Slot parent);

Slot slot_of_name(const Tables& tables, InodeId directory, std::string_view name);
// The slot whose outbox takes a file or a tree that an operation in the slot `applied_in` drops.
Slot outbox_slot(const Tables& tables, Slot applied_in, InodeId dropped);
// Fails with kUnsupported if no directory can be moved to this path.
Result<> check_place_of_tree(const Tables& tables, std::string_view path);

}  // namespace dogfs::metadata
