#pragma once
// Operations that create files, by an upload or in one entry, and that change their content. Plain
// values. They come in a client's session, except the leader's ExpireLease and the chunk servers'
// MovePacked. An upload is invisible until it is published as a whole.
//
// With `object`, the file becomes an object or a part: its key counts instead of the path and the
// condition, and the answer is ObjectChanged. StartUpload answers so only when it refuses.

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/ids.h"
#include "core/base/limits.h"
#include "core/base/sha256.h"
#include "core/base/time.h"
#include "core/namespace/api/images/entry_image.h"
#include "core/namespace/api/inode.h"
#include "core/namespace/api/operations/blocks.h"
#include "core/namespace/api/operations/objects.h"
#include "core/namespace/api/posix/inode_status.h"
#include "core/namespace/api/recalled_range.h"
#include "core/placement/policy.h"

namespace dogfs::metadata {

// Makes an unlinked file in the directory of `path`, with a lease for the asking client.
struct StartUpload {
  std::string path;
  std::optional<placement::Policy> policy;  // overrides the directory's storage policy
  bool overwrite = true;                    // false: refuse now when the file exists
  uint64_t block_bytes = 0;                 // 0: the directory's block size
  uint32_t cell_bytes = 0;                  // 0: the directory's cell size
  std::optional<ObjectWrite> object = {};   // an S3 destination, used instead of `path`
  bool encrypted = false;  // required in an encrypted directory, or else kUnsupported
  // If set, the upload holds bytes for an in-place write to this file; other fields are ignored.
  std::optional<InodeName> for_file = {};
  void describe(auto& fields) {
    fields(1, "path", path, limits::kPathBytesMax);
    fields(2, "policy", policy);
    fields(3, "overwrite", overwrite);
    fields(4, "block_bytes", block_bytes);
    fields(5, "cell_bytes", cell_bytes);
    fields(6, "object", object);
    fields(30, "encrypted", encrypted);
    fields(40, "for_file", for_file);
  }
  bool operator==(const StartUpload&) const = default;
};

// Appends blocks to an upload and places their shards. `file_offset` must be the end of the blocks
// allocated so far, or the start of one of them. In the second case the new blocks replace that
// block and all later blocks, because their servers failed. None of those may be committed.
struct AllocateBlocks {
  FileHandle file;
  Epoch epoch;
  uint64_t file_offset = 0;
  std::vector<uint64_t> lengths;  // at most limits::kBlocksPerAllocation
  // The writer accepts temporary replicas instead of erasure coding (from kAgingVersion on).
  bool takes_stand_in = false;
  std::vector<NodeId> failed{};  // servers that have just made the write of a block fail
  void describe(auto& fields) {
    fields(1, "file", file);
    fields(2, "epoch", epoch);
    fields(3, "file_offset", file_offset);
    fields(4, "lengths", lengths, limits::kBlocksPerAllocation);
    fields(60, "takes_stand_in", takes_stand_in);
    fields(61, "failed", failed, limits::kShardsMax);
  }
  bool operator==(const AllocateBlocks&) const = default;
};

// Gives shards of an open block to spare servers, because their first servers are late. The answer
// has the block with the shards that moved. A shard stays where no spare spreads the block as well,
// unless the block needs it and its server is among those to avoid.
struct PlaceLateShards {
  FileHandle file;
  Epoch epoch;
  BlockId block;
  std::vector<uint32_t> shards;  // shard indexes
  std::vector<NodeId> avoid{};   // servers that failed the client a moment ago
  bool needed = false;           // the other shards are too few to commit the block
  void describe(auto& fields) {
    fields(1, "file", file);
    fields(2, "epoch", epoch);
    fields(3, "block", block);
    fields(4, "shards", shards, limits::kShardsMax);
    fields(5, "avoid", avoid, limits::kNodesMax);
    fields(6, "needed", needed);
  }
  bool operator==(const PlaceLateShards&) const = default;
};

struct CommittedBlock {
  BlockId block;
  Generation generation;
  uint64_t file_offset = 0;
  uint64_t length = 0;  // at most what was allocated; less only for the last block of the file
  std::vector<DurableShard> shards;                   // at least min_shards, by index
  std::optional<Sha256Digest> digest = std::nullopt;  // SHA-256 of the block's bytes
  bool unproven = false;  // the digest is a user's unverified claim: do not deduplicate
  void describe(auto& fields) {
    fields(1, "block", block);
    fields(2, "generation", generation);
    fields(3, "file_offset", file_offset);
    fields(4, "length", length);
    fields(5, "shards", shards, limits::kShardsMax);
    fields(6, "digest", digest);
    fields(25, "unproven", unproven);
  }
  bool operator==(const CommittedBlock&) const = default;
};

// Records that blocks are durable. A repetition with more shards adds those shards.
struct CommitBlocks {
  FileHandle file;
  Epoch epoch;
  std::vector<CommittedBlock> blocks;  // at most limits::kBlocksPerAllocation
  void describe(auto& fields) {
    fields(1, "file", file);
    fields(2, "epoch", epoch);
    fields(3, "blocks", blocks, limits::kBlocksPerAllocation);
  }
  bool operator==(const CommitBlocks&) const = default;
};

struct KnownBlock {
  uint64_t length = 0;
  Sha256Digest digest;
  void describe(auto& fields) {
    fields(1, "length", length);
    fields(2, "digest", digest);
  }
  bool operator==(const KnownBlock&) const = default;
};

// Deduplication: adds existing blocks to an upload by their digests. It stops at the first digest
// without an indexed block that has all its shards and the upload's layout
// (rules/blocks/known_blocks.h). `file_offset` must be the end of the blocks allocated so far.
// Answer: BlocksUsed.
struct UseBlocks {
  FileHandle file;
  Epoch epoch;
  uint64_t file_offset = 0;
  std::vector<KnownBlock> blocks;  // at most limits::kBlocksPerAllocation
  void describe(auto& fields) {
    fields(1, "file", file);
    fields(2, "epoch", epoch);
    fields(3, "file_offset", file_offset);
    fields(4, "blocks", blocks, limits::kBlocksPerAllocation);
  }
  bool operator==(const UseBlocks&) const = default;
};

enum class PublishCondition : uint8_t {
  kOverwrite = 1,
  kIfAbsent = 2,
  kIfVersion = 3,
  kRewrite = 4,  // as kIfVersion, but only re-encrypts the file (rules/encryption/rewrites.h)
};
constexpr std::pair<PublishCondition, PublishCondition> choices(PublishCondition) {
  return {PublishCondition::kOverwrite, PublishCondition::kRewrite};
}

// Links the upload at its path, whole, and drops the file that was there. The blocks committed so
// far must cover [0, length); blocks allocated beyond, at most limits::kRemoveStepMax, are given
// back.
struct Publish {
  FileHandle file;
  Epoch epoch;
  std::string path;
  uint64_t length = 0;
  PublishCondition condition = PublishCondition::kOverwrite;
  FileVersion version;               // for kIfVersion: the existing file's version
  InodeAttributes attributes;        // the new file's attributes; the owner defaults to the caller
  std::optional<WallTime> modified;  // the new file's mtime; absent: now
  std::optional<Keep> keep = {};     // keeps the replaced file as a version
  std::optional<ObjectWrite> object = {};  // an S3 destination, used instead of `path`
  std::optional<KeyReference> key = {};    // present: `length` covers one encrypted segment
  // Metadata from a backup; overrides path, condition and attributes. A 0-or-1 vector saves memory.
  std::vector<RestoreEntry> restored = {};
  void describe(auto& fields) {
    fields(1, "file", file);
    fields(2, "epoch", epoch);
    fields(3, "path", path, limits::kPathBytesMax);
    fields(4, "length", length);
    fields(5, "condition", condition);
    fields.if_set(6, "version", version);
    fields.if_set(7, "attributes", attributes);
    fields(8, "modified", modified);
    fields(9, "keep", keep);
    fields(10, "object", object);
    fields(30, "key", key);
    fields(370, "restored", restored, 1);
  }
  bool operator==(const Publish&) const = default;
};

struct AbandonUpload {
  FileHandle file;
  Epoch epoch;
  void describe(auto& fields) {
    fields(1, "file", file);
    fields(2, "epoch", epoch);
  }
  bool operator==(const AbandonUpload&) const = default;
};

// Confirms, through the log, that the lease still holds. The leader restarts the lease's timer.
struct RenewLease {
  FileHandle file;
  Epoch epoch;
  void describe(auto& fields) {
    fields(1, "file", file);
    fields(2, "epoch", epoch);
  }
  bool operator==(const RenewLease&) const = default;
};

// Abandons an upload whose writer has not renewed its lease in time. Proposed by the leader.
struct ExpireLease {
  FileHandle file;
  Epoch epoch;
  void describe(auto& fields) {
    fields(1, "file", file);
    fields(2, "epoch", epoch);
  }
  bool operator==(const ExpireLease&) const = default;
};

// Stores a small file whole, by this one entry: no upload, no blocks. kTooLarge over the cluster's
// inline_bytes.
struct PutInline {
  std::string path;
  std::optional<placement::Policy> policy;  // storage policy for blocks added to the file later
  std::string content;
  PublishCondition condition = PublishCondition::kOverwrite;
  FileVersion version;  // for kIfVersion: the existing file's version
  InodeAttributes attributes;
  uint64_t block_bytes = 0;  // block size if the file grows; 0: the directory's
  uint32_t cell_bytes = 0;
  std::optional<WallTime> modified;         // the new file's mtime; absent: now
  std::optional<Keep> keep = {};            // keeps the replaced file as a version
  std::optional<ObjectWrite> object = {};   // an S3 destination, used instead of `path`
  std::optional<KeyReference> key = {};     // present: `content` is one encrypted segment
  std::vector<RestoreEntry> restored = {};  // metadata from a backup; at most one item
  void describe(auto& fields) {
    fields(1, "path", path, limits::kPathBytesMax);
    fields(2, "policy", policy);
    fields(3, "content", content, limits::kInlineBytesMax);
    fields(4, "condition", condition);
    fields.if_set(5, "version", version);
    fields.if_set(6, "attributes", attributes);
    fields(7, "block_bytes", block_bytes);
    fields(8, "cell_bytes", cell_bytes);
    fields(9, "modified", modified);
    fields(10, "keep", keep);
    fields(11, "object", object);
    fields(30, "key", key);
    fields(370, "restored", restored, 1);
  }
  bool operator==(const PutInline&) const = default;
};

// Creates a small file with one extent, whose bytes were already appended to a pack, a block shared
// by small files (rules/blocks/packs.h). Errors as for PutInline. kUnavailable, which is checked
// before the errors of a full cluster: the block no longer belongs to that pack, or has another
// policy than the file needs. The client must then store the bytes in another way.
struct PutPacked {
  std::string path;
  std::optional<placement::Policy> policy;  // overrides the directory's storage policy
  FileHandle pack;
  BlockId block;
  uint64_t block_offset = 0;  // start of the file's bytes, whose append was acknowledged
  uint64_t length = 0;        // 1 to limits::kPackedBytesMax
  PublishCondition condition = PublishCondition::kOverwrite;
  FileVersion version;  // for kIfVersion: the existing file's version
  InodeAttributes attributes;
  std::optional<WallTime> modified;        // the new file's mtime; absent: now
  std::optional<Keep> keep = {};           // keeps the replaced file as a version
  std::optional<ObjectWrite> object = {};  // an S3 destination, used instead of `path`
  std::optional<KeyReference> key = {};    // present: `length` covers one encrypted segment
  std::string receipt{};  // the chunk server's proof of the append; required from users
  static constexpr size_t kReceiptBytesMax = limits::kReceiptBytesMax;
  std::vector<RestoreEntry> restored = {};  // metadata from a backup; at most one item
  void describe(auto& fields) {
    fields(1, "path", path, limits::kPathBytesMax);
    fields(2, "policy", policy);
    fields(3, "pack", pack);
    fields(4, "block", block);
    fields(5, "block_offset", block_offset);
    fields(6, "length", length);
    fields(7, "condition", condition);
    fields.if_set(8, "version", version);
    fields.if_set(9, "attributes", attributes);
    fields(10, "modified", modified);
    fields(11, "keep", keep);
    fields(12, "object", object);
    fields(25, "receipt", receipt, kReceiptBytesMax);
    fields(30, "key", key);
    fields(370, "restored", restored, 1);
  }
  bool operator==(const PutPacked&) const = default;
};

// Only chunk servers of earlier releases send this; MoveBytes has replaced it.
// Moves bytes of a file from a pack's sealed block to another pack, to which they were already
// copied. Every extent of exactly that range then refers to the new block. The file's content and
// version stay the same. The old block becomes garbage once no file uses it. A repetition is
// refused, and harmless. kNotFound: the file or the block is gone. kPrecondition: the file has no
// such extent, or the block is not sealed and converted. kUnavailable: as for PutPacked.
struct MovePacked {
  FileHandle file;
  BlockId from;
  uint64_t from_offset = 0;
  uint64_t length = 0;
  FileHandle pack;
  BlockId block;
  uint64_t block_offset = 0;  // where the copied bytes start; their append was acknowledged
  void describe(auto& fields) {
    fields(1, "file", file);
    fields(2, "from", from);
    fields(3, "from_offset", from_offset);
    fields(4, "length", length);
    fields(5, "pack", pack);
    fields(6, "block", block);
    fields(7, "block_offset", block_offset);
  }
  bool operator==(const MovePacked&) const = default;
};

// Creates `to` as a copy of `from`. The two files share their blocks.
struct Copy {
  std::string from;
  std::string to;
  PublishCondition condition = PublishCondition::kOverwrite;  // applies to the entry at `to`
  FileVersion version;
  std::optional<FileVersion> from_version = {};    // kPrecondition unless `from` has this version
  std::optional<InodeAttributes> attributes = {};  // replace the source's attributes
  std::optional<Keep> keep = {};                   // keeps the replaced file as a version
  std::optional<CopySteps> steps = {};  // allows several log entries, which large files need
  void describe(auto& fields) {
    fields(1, "from", from, limits::kPathBytesMax);
    fields(2, "to", to, limits::kPathBytesMax);
    fields(3, "condition", condition);
    fields.if_set(4, "version", version);
    fields(5, "from_version", from_version);
    fields(6, "attributes", attributes);
    fields(7, "keep", keep);
    fields(90, "steps", steps);
  }
  bool operator==(const Copy&) const = default;
};

// Truncates a file to `length`, which must not exceed its present length.
struct Truncate {
  std::string path;
  uint64_t length = 0;
  void describe(auto& fields) {
    fields(1, "path", path, limits::kPathBytesMax);
    fields(2, "length", length);
  }
  bool operator==(const Truncate&) const = default;
};

// Appends the bytes of the sources, in order, to an existing file, and removes the sources. Inline
// bytes and blocks are joined only if all together fit the inline size.
struct Concatenate {
  std::string path;
  std::vector<std::string> sources;          // 1 to limits::kJoinedFilesMax, none twice
  std::optional<uint64_t> at = {};           // kPrecondition unless the file is that long
  std::vector<RecalledRange> recalled = {};  // bytes of small files, filled in by the leader
  void describe(auto& fields) {
    fields(1, "path", path, limits::kPathBytesMax);
    fields(2, "sources", sources, limits::kJoinedFilesMax, limits::kPathBytesMax);
    fields(3, "at", at);
    fields(4, "recalled", recalled, kRecalledRangesMax);
  }
  bool operator==(const Concatenate&) const = default;
};

}  // namespace dogfs::metadata
