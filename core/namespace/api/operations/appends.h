#pragma once
// Operations on append blocks. A file's append block is replicated, and is its last extent. The
// block's states, in order:
//   appending   open: its primary, the server of shard 0, takes records
//   sealing     the epoch was raised: nobody appends any more, the length is being determined
//   sealed log  the length is fixed; the bytes are in append logs (generation 1) on its holders
//   sealed      converted: an ordinary block of the file's policy, of a higher generation
// OpenAppend comes in a client's session. The other operations have no session, and anybody may
// send or repeat them: each checks the state that it was sent for, and is idempotent.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/base/ids.h"
#include "core/base/limits.h"
#include "core/namespace/api/inode.h"
#include "core/namespace/api/operations/blocks.h"
#include "core/placement/policy.h"

namespace dogfs::metadata {

// An appended record is acknowledged once this many replicas have it durably.
inline constexpr size_t append_quorum(size_t replicas) { return replicas / 2 + 1; }
// Any set of this many replicas includes a replica with every acknowledged record.
inline constexpr size_t append_seal_quorum(size_t replicas) {
  return replicas + 1 - append_quorum(replicas);
}

// Returns the file's open append block, or adds a block at the file's end. Errors, in the order of
// the checks: kNotFound without `create`; kDenied; kUnavailable while the last block is sealing
// (locate it, seal it and ask again), or when too few chunk servers are live; kNoSpace when a quota
// is used up. Answer: AppendOpened.
struct OpenAppend {
  std::string path;
  bool create = false;                      // make an empty file when there is none
  std::optional<placement::Policy> policy;  // for a new file; absent: the directory's policy
  InodeAttributes attributes;               // for a new file
  std::vector<NodeId> avoid;  // servers the sender cannot reach; at most limits::kShardsMax
  // The sender has appended to this file before. Else the file becomes a new version, if its bucket
  // keeps versions.
  bool continues = false;
  void describe(auto& fields) {
    fields(1, "path", path, limits::kPathBytesMax);
    fields(2, "create", create);
    fields(3, "policy", policy);
    fields.if_set(4, "attributes", attributes);
    fields(5, "avoid", avoid, limits::kShardsMax);
    fields(6, "continues", continues);
  }
  bool operator==(const OpenAppend&) const = default;
};

// Ties an append block to one run of its primary. The primary sends this twice: before it sends
// anything to a replica, and with `begun` once every replica has begun its log, before the first
// record. Once one run of a primary is activated, every other run (another `activation`) is refused
// for ever: the first may have acknowledged records that a later run does not know. kNotFound: the
// file or its block is gone. kPrecondition: not the primary, another epoch or activation, or not
// appending any more. Answer: AppendActivated.
struct ActivateAppend {
  FileHandle file;
  BlockId block;
  Epoch epoch;
  NodeId node;              // the sender
  uint64_t activation = 0;  // random, not 0: identifies one run of the primary
  bool begun = false;       // from now on, a missing log on a replica counts as lost data
  void describe(auto& fields) {
    fields(1, "file", file);
    fields(2, "block", block);
    fields(3, "epoch", epoch);
    fields(4, "node", node);
    fields.fixed(5, "activation", activation);
    fields(6, "begun", begun);
  }
  bool operator==(const ActivateAppend&) const = default;
};

// Raises the acknowledged length in the row of a block, if that row owns the length
// (AppendActivated::row_owns_length). The primary sends this when every replica has `length` bytes
// durably, and answers its writers afterwards. A lower length changes nothing. Errors as for
// ActivateAppend; kInvalid: beyond the block's capacity.
struct AcknowledgeAppend {
  FileHandle file;
  BlockId block;
  NodeId node;  // the sender
  uint64_t activation = 0;
  uint64_t length = 0;
  void describe(auto& fields) {
    fields(1, "file", file);
    fields(2, "block", block);
    fields(3, "node", node);
    fields.fixed(4, "activation", activation);
    fields(5, "length", length);
  }
  bool operator==(const AcknowledgeAppend&) const = default;
};

// Starts to seal an append block: raises its epoch, which stops appends. For a block that is
// already sealing, the answer repeats its epoch. A block that was not begun has no records, and
// becomes garbage at once. A block whose row owns its length is sealed at once. kNotFound: the file
// or its block is gone. Answer: SealBegun; Done if nothing is left to do.
struct BeginSeal {
  FileHandle file;
  BlockId block;
  void describe(auto& fields) {
    fields(1, "file", file);
    fields(2, "block", block);
  }
  bool operator==(const BeginSeal&) const = default;
};

// Finishes sealing an append block by fixing its length. `length` is the longest log among
// append_seal_quorum() replicas, and at least as many replicas hold that length durably. With
// length 0 the block becomes garbage, and the file ends where the block began. A pack's block now
// belongs only to the files that refer to it, and is garbage without any. Done also if the block is
// already sealed, at any length. kNotFound: the block is gone, perhaps by a FixAppend of length 0.
// kPrecondition: another epoch, or a length that cuts off bytes which files refer to.
struct FixAppend {
  FileHandle file;
  BlockId block;
  Epoch epoch;  // the epoch from SealBegun
  uint64_t length = 0;
  std::vector<uint32_t> holders;  // indexes of the complete replicas, ascending
  void describe(auto& fields) {
    fields(1, "file", file);
    fields(2, "block", block);
    fields(3, "epoch", epoch);
    fields(4, "length", length);
    fields(5, "holders", holders, limits::kShardsMax);
  }
  bool operator==(const FixAppend&) const = default;
};

// Starts to re-encode a sealed append block, by placing the shards of its next generation. They use
// the policy that the file had when the block was made. A repeated attempt gets the same answer. A
// new attempt gets a new generation, and the abandoned generation is deleted later. kNotFound: the
// block is gone. kPrecondition: the block is no sealed log of that generation, perhaps because
// another server converted it. kUnavailable: too few servers, or too many abandoned generations
// await deletion. Ordinary blocks get another storage policy in the same way. Answer:
// ConversionBegun.
struct BeginConversion {
  BlockId block;
  Generation generation;      // the generation of the append log
  uint64_t attempt = 0;       // random nonzero id, by which a retry is recognised
  std::vector<NodeId> avoid;  // servers that the sender cannot reach
  void describe(auto& fields) {
    fields(1, "block", block);
    fields(2, "generation", generation);
    fields.fixed(3, "attempt", attempt);
    fields(4, "avoid", avoid, limits::kShardsMax);
  }
  bool operator==(const BeginConversion&) const = default;
};

// Finishes re-encoding a block: at least min_shards new shards are durable. They become the block,
// and the logs are deleted later. Done also if that has already happened. A mismatch is
// kPrecondition and deletes nothing. kNotFound: the block is gone. A weakening may be answered
// with StepTaken: nothing is committed yet, so send it again; after a pause if `entries` is 0.
struct CommitConversion {
  BlockId block;
  Generation generation;  // the generation from ConversionBegun
  std::vector<DurableShard> shards;
  void describe(auto& fields) {
    fields(1, "block", block);
    fields(2, "generation", generation);
    fields(3, "shards", shards, limits::kShardsMax);
  }
  bool operator==(const CommitConversion&) const = default;
};

}  // namespace dogfs::metadata
