#pragma once
// The trash: the directory /.trash, where removed entries wait to be restored (by rename) or to
// expire. An entry is called "clock-index-name", or "clock-index~user-name" if a user removed it.
// The trash clock and the log index of the removal are hexadecimal, so the oldest entries come
// first. Each entry records its original path (Removal). From cluster version 10 on, "+id" of its
// top directory follows the index (trash_origin.h).
//
// The trash is shared like a sticky /tmp: all users may list it, but an entry can be read, restored
// or purged only by the user who removed it, or by an unchecked caller. The name is reserved:
// nobody may create or move anything there directly. Entries that predate the trash are left alone.

#include <string_view>
#include <vector>

#include "core/namespace/api/commands.h"
#include "core/namespace/rules/entry_context.h"
#include "core/namespace/rules/tree/resolve.h"
#include "core/namespace/store/tables.h"

namespace dogfs::metadata {

// Fails with kInvalid if the target of a creation or a move is /.trash or is below it.
Result<> check_not_in_trash(const Tables& tables, std::string_view path);
// Fails with kDenied if a checked caller would move, remove or change /.trash itself.
Result<> check_not_trash(const Asker* asker, std::string_view path);
// From cluster version 10 on, kInvalid for a move of the trash itself, by any caller.
Result<> check_trash_stays(const Tables& tables, std::string_view path);
// From cluster version 10 on, fails with kInvalid if a file to be resized is in the trash.
Result<> check_not_removed(const Tables& tables, std::string_view path);
// Fails with kDenied if the path leads to or through a trash entry of another user.
Result<> check_removed_by(const Asker* asker, const std::vector<std::string_view>& names,
                          std::string_view path);

// The substring that marks the names of this caller's trash entries.
std::string remover_mark(const Asker& asker);

// Whether a removal moves `target` to the trash. False if the trash is off, or already holds the
// target. kPrecondition if /.trash is a file.
Result<bool> goes_to_trash(const Tables& tables, const Resolved& target);
// Moves `target` to the trash, and records `path` as its original path.
void move_to_trash(Tables& tables, const EntryContext& entry, const Resolved& target,
                   std::string_view path);

// Whether the trash has any entries.
bool trash_pending(const Tables& tables);

Response apply(Tables& tables, const EntryContext& entry, const SetTrash& operation);
Response apply(Tables& tables, const EntryContext& entry, const AdvanceTrash& operation);

// Whether a rename, whose source exists, restores an entry to its original path.
bool returns_from_trash(const Tables& tables, const Rename& operation);

}  // namespace dogfs::metadata
