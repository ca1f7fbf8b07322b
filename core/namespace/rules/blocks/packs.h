#pragma once
// Packs: shared blocks for small files. A pack is a file /.packs/POLICY.N to which small files are
// appended, one record each. It has at most one extent: its open append block. Once its bytes are
// acknowledged, a small file refers to them by an extent of that block (PutPacked). When the block
// is sealed it leaves the pack, and belongs to the files that refer to it, like any shared block.
// The rewriter frees its dead bytes (../rewriting/README.md).
//
// The directory is reserved for the cluster. Any client creates it and its packs on demand. Users
// cannot change it, and a listing of the root hides it.

#include <string_view>

#include "core/namespace/api/commands.h"
#include "core/namespace/api/pack_path.h"
#include "core/namespace/api/queries.h"
#include "core/namespace/rules/entry_context.h"
#include "core/namespace/rules/tree/resolve.h"
#include "core/namespace/store/tables.h"

namespace dogfs::metadata {

// Whether the path is /.packs or is below it.
bool in_packs(const Tables& tables, std::string_view path);
// Fails with kInvalid for a path in /.packs, which users may not change. A user's entry of that
// name from before packs existed may still be moved or removed.
Result<> check_not_in_packs(const Tables& tables, std::string_view path);
// Parses the storage policy from the path of a pack. kInvalid if the path names no pack.
Result<placement::Policy> policy_of_pack(std::string_view path);

// The number of replicas for a pack's open block, chosen so that a quorum survives as many losses
// as a put with `policy` does. kPrecondition if that would take too many replicas.
Result<uint32_t> pack_replicas(const placement::Policy& policy);

// For a write in place: check_packed() checks that a file with `policy` may use the packed bytes
// (kUnavailable as for PutPacked), and claim_packed() keeps any seal from truncating them.
Result<> check_packed(const Tables& tables, const PackedPayload& bytes,
                      const placement::Policy& policy);
void claim_packed(Tables& tables, const PackedPayload& bytes);

// Records that bytes were moved out of the block, so it is kept for earlier exports once unused.
void note_moved(Tables& tables, BlockId id);

// Whether compaction must preserve this file's bytes. False for a file that is being freed.
bool keeps_packed_bytes(const Tables& tables, const FileRow& row);

// Records how many bytes of a pack's block the file uses, if it refers to the block. Call it
// whenever a file's extents change. `copied`: another file may use the same ranges.
void note_packed(Tables& tables, FileHandle file, const FileRow& row, BlockId block,
                 bool copied = false);
// Records that a copy now shares the block's bytes with `source`, which may be only in a snapshot.
void note_copied(Tables& tables, FileHandle source, BlockId block);

Response apply(Tables& tables, const EntryContext& entry, const PutPacked& operation);
// Also fails with kDenied if the command names a user: users may not move other users' bytes.
Response apply(Tables& tables, const EntryContext& entry, const MovePacked& operation);

}  // namespace dogfs::metadata
