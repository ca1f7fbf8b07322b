#pragma once
// Below kObjectRowsVersion, gateways kept noncurrent versions in a second tree of the bucket,
// kOldVersions. They move beside their key, all versions of a key in one entry: when the key is
// next written, or in the leader's steps. Until then History reads them where they are.

#include "core/namespace/entry_context.h"
#include "core/namespace/objects/key_place.h"

namespace dogfs::metadata {

// Moves the old versions of one key, if it has any. Gives their number.
uint32_t move_old_versions(Tables& tables, const EntryContext& entry, KeyPlace& place);
// MoveVersions has work.
bool old_versions_pending(const Tables& tables);
// kPrecondition for a change in the kOldVersions of a bucket, once they are being moved.
Result<> check_not_in_old_versions(const Tables& tables, std::string_view path);

Response apply(Tables& tables, const EntryContext& entry, const MoveVersions& operation);

}  // namespace dogfs::metadata
