#pragma once
// Published files: where a file may be put, how it is linked, and the operations that need no
// upload. Each checks everything before it writes, so a refused operation has written nothing.

#include <optional>
#include <string_view>

#include "core/namespace/api/commands.h"
#include "core/namespace/rules/entry_context.h"
#include "core/namespace/rules/tree/layouts.h"
#include "core/namespace/rules/tree/resolve.h"
#include "core/namespace/store/tables.h"

namespace dogfs::metadata {

// kPrecondition unless the entry is a file of that version.
Result<> check_version(const Tables& tables, const std::optional<DentryRow>& entry,
                       const FileVersion& wanted, std::string_view path);

// file_place() resolves the path of a new file, and the entry that it would replace. kExists for a
// directory, or for a file that must be absent; kPrecondition for another version; kDenied; the
// errors of resolve().
struct PlaceWanted {
  std::string_view path;
  PublishCondition condition = PublishCondition::kOverwrite;
  FileVersion version;  // for kIfVersion: the version that the existing file must have
};
Result<Resolved> file_place(const Tables& tables, const EntryContext& entry,
                            const PlaceWanted& wanted);

// Fails with kNoSpace if a file of `length` bytes at `target` would exceed a quota. The replaced
// file's bytes count as freed, unless that file is kept.
Result<> check_growth(const Tables& tables, const Resolved& target, uint64_t length,
                      const std::optional<Keep>& keep = {});

// Fails with kTooLarge if no inode ids are left for a new file in the target's directory.
Result<> check_room(const Tables& tables, const Resolved& target, std::string_view path);

// The still empty row of a file that a single entry creates and publishes. `modified` defaults to
// now.
FileRow published_row(const Tables& tables, const EntryContext& entry, const LayoutInForce& layout,
                      const InodeAttributes& attributes, std::optional<WallTime> modified);

// Links a file whose row is already written. The file that had the name is dropped, or is kept in
// the directory `former` (versions.h).
void link_file(Tables& tables, const EntryContext& entry, const Resolved& target, FileHandle file,
               InodeId former = {});

Response apply(Tables& tables, const EntryContext& entry, const PutInline& operation);
Response apply(Tables& tables, const EntryContext& entry, const SetAttributes& operation);

}  // namespace dogfs::metadata
