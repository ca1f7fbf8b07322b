#pragma once
// Blocks and shards as operations and their answers name them. Plain values: each operation checks
// them itself, and store/schema.h has the stored rows. Shard indexes count from 0 and are below the
// width of the block's policy.

#include <cstdint>
#include <string>
#include <vector>

#include "core/base/ids.h"
#include "core/base/limits.h"

namespace dogfs::metadata {

struct DurableShard {
  uint32_t index = 0;
  uint32_t checksum = 0;
  void describe(auto& fields) {
    fields(1, "index", index);
    fields.fixed(2, "checksum", checksum);
  }
  bool operator==(const DurableShard&) const = default;
};

struct PlacedShard {
  uint32_t index = 0;
  NodeId node;
  std::string address;  // taken from the cluster map at the time of the answer
  std::string name{};   // the server's name, for messages; older leaders send none
  // The leader sets the next two fields for users, outside the state machine (nodes/capability).
  std::string capability{};
  std::string ticket{};  // lets an upload get a new capability from the leader
  void describe(auto& fields) {
    fields(1, "index", index);
    fields(2, "node", node);
    fields(3, "address", address);
    fields(4, "name", name);
    fields(25, "capability", capability);
    fields(26, "ticket", ticket);
  }
  bool operator==(const PlacedShard&) const = default;
};

struct PlacedBlock {
  BlockId block;
  Generation generation;
  uint64_t file_offset = 0;
  uint64_t length = 0;
  std::vector<PlacedShard> shards;  // by index; unplaced shards are absent
  void describe(auto& fields) {
    fields(1, "block", block);
    fields(2, "generation", generation);
    fields(3, "file_offset", file_offset);
    fields(4, "length", length);
    fields(5, "shards", shards, limits::kShardsMax);
  }
  bool operator==(const PlacedBlock&) const = default;
};

// Identifies an obsolete generation of a block.
struct FormerName {
  BlockId block;
  Generation generation;
  void describe(auto& fields) {
    fields(1, "block", block);
    fields(2, "generation", generation);
  }
  auto operator<=>(const FormerName&) const = default;
};

}  // namespace dogfs::metadata
