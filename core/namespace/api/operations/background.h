#pragma once
// Operations that clean up removed trees and garbage, and that record damage to shards and blocks.
// Plain values. The leader proposes them itself, in steps of bounded size, and each is idempotent.

#include <cstdint>
#include <vector>

#include "core/base/ids.h"
#include "core/base/limits.h"
#include "core/base/sha256.h"
#include "core/namespace/api/operations/blocks.h"

namespace dogfs::metadata {

// Frees the contents of removed trees and files: at most `limit` entries and blocks per step.
struct RemoveStep {
  uint32_t limit = 0;
  void describe(auto& fields) { fields(1, "limit", limit); }
  bool operator==(const RemoveStep&) const = default;
};

// Names garbage blocks, and former generations of other blocks, whose grace period is over. From
// this entry on, chunk servers may be told to delete them. Both lists together have at most
// limits::kDeletionsPerEntry items.
struct OrderDeletion {
  std::vector<BlockId> blocks;
  std::vector<FormerName> former;
  void describe(auto& fields) {
    fields(1, "blocks", blocks, limits::kDeletionsPerEntry);
    fields(2, "former", former, limits::kDeletionsPerEntry);
  }
  bool operator==(const OrderDeletion&) const = default;
};

struct DeletedShard {
  BlockId block;
  uint32_t index = 0;
  Generation generation;  // 0: the block's current generation
  void describe(auto& fields) {
    fields(1, "block", block);
    fields(2, "shard", index);
    fields(3, "generation", generation);
  }
  bool operator==(const DeletedShard&) const = default;
};

// A chunk server no longer has these shards, whose deletion was ordered: it deleted them, never had
// them, or is gone for good.
struct AckDeleted {
  NodeId node;
  std::vector<DeletedShard> shards;
  void describe(auto& fields) {
    fields(1, "node", node);
    fields(2, "shards", shards, limits::kDeletionsPerEntry);
  }
  bool operator==(const AckDeleted&) const = default;
};

// The result of a chunk server's check of one whole shard on its disks.
struct ShardVerdict {
  BlockId block;
  uint32_t index = 0;
  Generation generation;
  bool sound = false;     // false: the shard is damaged or missing
  uint32_t checksum = 0;  // set only for an intact shard
  void describe(auto& fields) {
    fields(1, "block", block);
    fields(2, "shard", index);
    fields(3, "generation", generation);
    fields(4, "sound", sound);
    fields.fixed(5, "checksum", checksum);
  }
  bool operator==(const ShardVerdict&) const = default;
};

// Records the results of checks of shards that their rows place on `node`. A shard that is damaged,
// or whose checksum differs from its row's, is lost: it does not count as durable, and readers
// avoid it while they have other shards. A lost shard that proves intact is durable again. A
// replica of an append log is lost for good, even while the block is unsealed. Results that match
// no row do nothing.
struct JudgeShards {
  NodeId node;
  std::vector<ShardVerdict> shards;  // at most limits::kVerdictsPerEntry
  void describe(auto& fields) {
    fields(1, "node", node);
    fields(2, "shards", shards, limits::kVerdictsPerEntry);
  }
  bool operator==(const JudgeShards&) const = default;
};

// Reports that the whole block was read, and its SHA-256 differs from the digest in its row. From
// this entry on the block is never offered for deduplication. Its files keep it, and its location
// stays the same. No proof is needed: a false report only makes later puts send their bytes. Does
// nothing if the row has another digest, or is gone.
struct DisownBlock {
  BlockId block;
  Sha256Digest digest;  // the digest stored in the block's row
  void describe(auto& fields) {
    fields(1, "block", block);
    fields(2, "digest", digest);
  }
  bool operator==(const DisownBlock&) const = default;
};

}  // namespace dogfs::metadata
