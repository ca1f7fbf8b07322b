#pragma once
// The rules that exist only for clusters which began below kObjectRowsVersion. Their gateways kept
// noncurrent versions in a second tree of the bucket, kOldVersions. The other rules reach this
// folder only through this header.

#include <optional>
#include <string_view>

#include "core/namespace/rules/entry_context.h"
#include "core/namespace/rules/objects/key_place.h"
#include "core/namespace/rules/tree/resolve.h"
#include "core/namespace/store/tables.h"

namespace dogfs::metadata {

// --- Keep (keep.cc) ---
// The entry that replaces or removes a file moves it into a directory that the operation names.
// Names there sort by the log index, the latest first. A removal adds a delete marker in front.

// Whether `replaced` will be kept as a noncurrent version. A directory is never kept.
bool is_kept(const Tables& tables, const std::optional<Keep>& keep,
             const std::optional<DentryRow>& replaced);

// The directory that will keep `replaced`, made if it is missing; 0 if the file is not kept. Call
// it after all other checks: a refusal writes nothing, but a directory that it makes must be used.
// kDenied: a locked file would be lost.
Result<InodeId> noncurrent_directory_for(Tables& tables, const EntryContext& entry,
                                         const std::optional<Keep>& keep,
                                         const std::optional<DentryRow>& replaced,
                                         std::string_view path);
// Links the file, which has lost its name, into `place`.
void keep_as_noncurrent(Tables& tables, const EntryContext& entry, InodeId place,
                        const DentryRow& file);

// Fails with kExists if `former` is a noncurrent version behind a delete marker, because moving it
// to a free name would bring back the deleted object.
Result<> check_not_hidden(const Tables& tables, const Resolved& former, std::string_view path);

// Removes a file but keeps it as an old version. Adds a delete marker even if there is no file.
Response remove_and_keep(Tables& tables, const EntryContext& entry, const Remove& operation,
                         const Resolved& target);

// --- The migration (old_versions.cc) --- Old versions move beside their key, all versions of a key
// in one entry: when the key is next written, or in the leader's steps. Until then VersionHistory
// reads them where they are.

// Migrates one key's noncurrent versions out of the legacy directory, and returns their number.
uint32_t move_old_versions(Tables& tables, const EntryContext& entry, KeyPlace& place);
// Whether noncurrent versions still await migration out of a bucket's legacy directory.
bool old_versions_pending(const Tables& tables);
// Fails with kPrecondition for a path in a bucket's legacy version directory, once migration is on.
Result<> check_not_in_old_versions(const Tables& tables, std::string_view path);

Response apply(Tables& tables, const EntryContext& entry, const MoveVersions& operation);

}  // namespace dogfs::metadata
