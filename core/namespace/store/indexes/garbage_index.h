#pragma once
// GarbageIndex: a metadata group's garbage blocks and obsolete block generations, by state and by
// chunk server. It is derived from the rows of blocks on every replica, so a new leader orders
// deletions and reports totals without a scan. Owned by the RowStore.

#include <cstdint>
#include <map>
#include <string_view>
#include <vector>

#include "core/namespace/store/block_set.h"
#include "core/namespace/store/schema.h"

namespace dogfs::metadata {

class GarbageIndex {
 public:
  struct Server {
    uint64_t waiting_bytes = 0;
    uint64_t ordered_bytes = 0;
    BlockSet ordered;  // blocks of which this server has yet to confirm a deletion
    bool operator==(const Server&) const = default;
  };

  // Sign 1 adds the row of a block, and -1 takes it away.
  void account(BlockId block, std::string_view value, int sign);

  // Blocks whose deletion, or that of a former generation, is not ordered yet.
  const BlockSet& waiting() const { return waiting_; }
  // Blocks that cannot be re-encoded until the shards of an obsolete generation are deleted.
  const BlockSet& blocked_conversions() const { return held_up_; }
  const std::map<NodeId, Server>& servers() const { return servers_; }

 private:
  void account_shards(BlockId block, const std::vector<GarbageShard>& shards, bool ordered,
                      int sign);

  BlockSet waiting_;
  BlockSet held_up_;
  std::map<NodeId, Server> servers_;
};

// The shards that may still exist: of one former generation, and of all generations of garbage.
std::vector<GarbageShard> former_shards(const BlockRow& row, const FormerRow& former);
std::vector<GarbageShard> garbage_shards(const BlockRow& row);
// The shards that chunk servers may be told to delete.
std::vector<GarbageShard> ordered_shards(const BlockRow& row);

}  // namespace dogfs::metadata
