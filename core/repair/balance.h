#pragma once
// Balance: where a shard of a block that lacks nothing would lie better: in a zone with fewer
// shards of the block, or on a server with more room. It counts what it proposes, so that one look
// at all blocks does not fill the emptiest server over the others. Pure.

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "core/base/ids.h"
#include "core/namespace/store/schema.h"
#include "core/placement/cluster_map.h"
#include "core/repair/need.h"

namespace dogfs::repair {

struct Space {
  uint64_t capacity_bytes = 0;
  uint64_t used_bytes = 0;
};

class Balance {
 public:
  // `space`: of the chunk servers, as far as it is known. One server may be so many percent of its
  // capacity fuller than another; 0: by as much as it likes.
  Balance(const placement::ClusterMap& map, const std::map<NodeId, Space>& space,
          uint32_t apart_percent);

  // The move that helps most. Only for a sealed block without logs that has all shards, and on live
  // servers.
  std::optional<Target> move_for(const metadata::BlockRow& row);
  // Some server is so much fuller than another that shards may move.
  bool is_uneven() const;
  // A digest that changes when the servers' use has changed enough to allow other moves.
  uint64_t signs() const;

 private:
  struct Server {
    NodeId id;
    size_t zone = 0;
    Space space;
    uint64_t permille = 0;  // that is used
    bool slow = false;
  };
  void sort();
  Server* find(NodeId id);
  std::optional<Target> spread(const metadata::BlockRow& row);
  bool fits_below(uint32_t most) const;
  std::optional<Target> level(const metadata::BlockRow& row);
  std::optional<Target> relieve(const metadata::BlockRow& row, uint32_t index);
  bool overshoots(const Server& from, const Server& to, uint64_t bytes) const;
  void move(Server& from, Server& to, uint64_t bytes);

  const uint64_t apart_permille_;
  std::vector<Server> servers_;    // that are live, by id
  std::vector<size_t> emptiest_;   // their indexes, by what is used of each
  std::vector<Server*> holders_;   // of the block that is looked at, by shard
  std::vector<uint32_t> fullest_;  // its shards, by what is used of their servers
  std::vector<uint32_t> in_zone_;  // of its shards, by zone
};

// Whether the row still allows what was proposed for an earlier one.
bool can_move(const metadata::BlockRow& row, const Target& to, const placement::ClusterMap& map);

}  // namespace dogfs::repair
