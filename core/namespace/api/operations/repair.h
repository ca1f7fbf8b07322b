#pragma once
// Operations that record rebuilt or moved shards, and that order the deletion of orphans: shards
// that no row names. Plain values. Each names the placement version that it was made for, so a late
// or repeated operation is refused and does no harm.

#include <cstdint>
#include <vector>

#include "core/base/ids.h"
#include "core/base/limits.h"

namespace dogfs::metadata {

// A shard that was rebuilt, or copied, and is durable on that node.
struct RebuiltShard {
  uint32_t index = 0;
  NodeId node;
  uint32_t checksum = 0;
  void describe(auto& fields) {
    fields(1, "index", index);
    fields(2, "node", node);
    fields.fixed(3, "checksum", checksum);
  }
  bool operator==(const RebuiltShard&) const = default;
};

// Records the new servers of rebuilt shards. kPrecondition: the block has changed since the repair
// began. The repairer then reads the row again, and deletes nothing.
struct CommitRepair {
  BlockId block;
  Generation generation;
  // The block's placement version when the repair began. The new shard files record the next.
  PlacementVersion placement;
  std::vector<RebuiltShard> shards;
  void describe(auto& fields) {
    fields(1, "block", block);
    fields(2, "generation", generation);
    fields(3, "placement_version", placement);
    fields(4, "shards", shards, limits::kShardsMax);
  }
  bool operator==(const CommitRepair&) const = default;
};

struct StrayShard {
  BlockId block;
  uint32_t index = 0;
  Generation generation;
  // In the answer: the highest placement version that the deletion order covers.
  PlacementVersion until;
  void describe(auto& fields) {
    fields(1, "block", block);
    fields(2, "shard", index);
    fields(3, "generation", generation);
    fields(4, "until", until);
  }
  bool operator==(const StrayShard&) const = default;
};

// Names suspected orphans: shards on a chunk server that no row seems to name. The answer lists
// those that are orphans at this entry. The server may be told to delete them.
struct OrderStrays {
  NodeId node;
  std::vector<StrayShard> shards;
  void describe(auto& fields) {
    fields(1, "node", node);
    fields(2, "shards", shards, limits::kDeletionsPerEntry);
  }
  bool operator==(const OrderStrays&) const = default;
};

struct StraysOrdered {
  std::vector<StrayShard> shards;
  void describe(auto& fields) { fields(1, "shards", shards, limits::kDeletionsPerEntry); }
  bool operator==(const StraysOrdered&) const = default;
};

// A shard as the chunk server that holds it reports it.
struct FoundShard {
  BlockId block;
  uint32_t index = 0;
  Generation generation;
  PlacementVersion placement;  // the placement version recorded in the shard file
  NodeId node;
  uint32_t checksum = 0;
  void describe(auto& fields) {
    fields(1, "block", block);
    fields(2, "shard", index);
    fields(3, "generation", generation);
    fields(4, "placement_version", placement);
    fields(5, "node", node);
    fields.fixed(6, "checksum", checksum);
  }
  bool operator==(const FoundShard&) const = default;
};

// After a metadata import: reports shards that have moved since the export. Each replaces the shard
// recorded in the metadata, if that shard is missing. Other reports change nothing.
struct AdoptShards {
  std::vector<FoundShard> shards;
  void describe(auto& fields) { fields(1, "shards", shards, limits::kVerdictsPerEntry); }
  bool operator==(const AdoptShards&) const = default;
};

// After a metadata import: reports the shards of an append block that was re-encoded since the
// export. The metadata switches to these shards only if they suffice to read the block.
struct AdoptConversion {
  uint64_t length = 0;             // the block's length, according to the shard files
  std::vector<FoundShard> shards;  // all from one block and generation
  void describe(auto& fields) {
    fields(1, "length", length);
    fields(2, "shards", shards, limits::kShardsMax);
  }
  bool operator==(const AdoptConversion&) const = default;
};

}  // namespace dogfs::metadata
