#pragma once
// SpreadWatch: judges where the log places new blocks, append logs and their conversions, by the
// cluster map of that moment. No server gets two shards. No zone gets more than it must, and within
// a zone no machine does, given the live servers with ample room that the writer did not ask to
// avoid. A block that is committed on other servers than it was placed on is spread no worse,
// unless it needed spares and no better server was live and in time.
// Pure; owned by whoever follows the log.

#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "core/base/ids.h"
#include "core/namespace/store/tables.h"
#include "core/placement/cluster_map.h"
#include "sim/check/floors.h"
#include "sim/check/linearizability.h"
#include "sim/check/violation.h"

namespace dogfs::sim {

struct Placing {
  BlockId block;
  std::vector<NodeId> servers;     // that get a shard each
  uint64_t bytes = 0;              // that this log entry may promise to one server, at most
  std::vector<NodeId> avoid = {};  // that the writer could not reach
  uint32_t in_zone_before = 0;     // the most shards in one zone by an earlier placement
};

class SpreadWatch {
 public:
  explicit SpreadWatch(Violations& violations) : violations_(violations) {}

  // `tables`: of the group that has just applied the command.
  void follow(const CommittedCommand& committed, const metadata::Tables& tables);
  // Reports under kSpread. Returns the most shards that one zone has.
  uint32_t judge(const Placing& placing, const placement::ClusterMap& map);
  void count(Tally& tally) const;

 private:
  struct Placed {
    std::vector<NodeId> servers;
    uint32_t in_zone = 0;
    uint64_t bytes = 0;  // as allocated; spares need room for them, however short the block ends
  };

  void take(const metadata::PlacedBlock& block, Placing placing, const placement::ClusterMap& map);
  void take_commit(const metadata::CommittedBlock& block, const metadata::Tables& tables);

  Violations& violations_;
  std::map<std::pair<BlockId, Generation>, Placed> placed_;
  std::map<BlockId, std::vector<NodeId>> unreachable_;  // for a client that needed spares
  std::map<BlockId, NodeId>
      newest_at_choice_;      // of the servers; later ones could not be its spares
  uint64_t with_choice_ = 0;  // placements that could have crowded a zone
};

}  // namespace dogfs::sim
