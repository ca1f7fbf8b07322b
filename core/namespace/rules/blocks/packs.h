#pragma once
// Packs: what small files share instead of shards of their own. A pack is a file /.packs/POLICY.N
// that the bytes of small files are appended to, one record each, and that never has more than one
// extent: its open append block. A file refers to its bytes by an extent of that block (PutPacked),
// from the moment that they are acknowledged; when the block is sealed it leaves the pack, and is
// of the files that refer to it, like any shared block. The rewriter frees its dead bytes
// (../rewriting/README.md).
//
// The directory is the cluster's own: any client makes it, and packs in it, when it is missing;
// nobody changes anything there by hand, and a listing of the root does not show it.

#include <string_view>

#include "core/namespace/api/commands.h"
#include "core/namespace/api/pack_path.h"
#include "core/namespace/api/queries.h"
#include "core/namespace/rules/entry_context.h"
#include "core/namespace/rules/tree/resolve.h"
#include "core/namespace/store/tables.h"

namespace dogfs::metadata {

// The directory, or a path below it.
bool in_packs(const Tables& tables, std::string_view path);
// kInvalid for such a path: nothing of it is changed by hand. (What stands in the place of the
// directory, from before there were packs, may be moved away or removed.)
Result<> check_not_in_packs(const Tables& tables, std::string_view path);
// Of a name in that directory; kInvalid unless it is one of a pack.
Result<placement::Policy> policy_of_pack(std::string_view path);

// Replicas of an open block of a pack of that policy: as many losses as a put of the policy is sure
// to survive, a quorum of them does, too. kPrecondition for a policy that would need too many.
Result<uint32_t> pack_replicas(const placement::Policy& policy);

// For a write in place: whether a file of that policy can have these bytes (kUnavailable as for
// PutPacked), and that no seal may cut them off any more.
Result<> check_packed(const Tables& tables, const PackedPayload& bytes,
                      const placement::Policy& policy);
void claim_packed(Tables& tables, const PackedPayload& bytes);

// Bytes leave the block. Whichever file leaves it last, it is kept for earlier exports.
void note_moved(Tables& tables, BlockId id);

// Whether the rewriter moves the bytes of this row. A row that is being taken apart gives them up.
bool keeps_packed_bytes(const Tables& tables, const FileRow& row);

// Notes how much the file has of the block, if that is of a pack and the file refers to it; to be
// said whenever a file's extents changed. `copied`: another file may have the same ranges.
void note_packed(Tables& tables, FileHandle file, const FileRow& row, BlockId block,
                 bool copied = false);
// The same for the source of a copy, which a snapshot may have alone.
void note_copied(Tables& tables, FileHandle source, BlockId block);

Response apply(Tables& tables, const EntryContext& entry, const PutPacked& operation);
// kDenied, too, for who names an asker: nobody moves what others have.
Response apply(Tables& tables, const EntryContext& entry, const MovePacked& operation);

}  // namespace dogfs::metadata
