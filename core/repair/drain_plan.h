#pragma once
// DrainPlan: whether the shards of some chunk servers would find places elsewhere. It simulates the
// drain on a copy of the cluster map, with the functions that repair itself uses (repair_need.h),
// and charges each target with the shards that it gets. Work that repair has to do anyway competes
// for the same free space. The caller adds the row of every block. Pure.

#include <cstdint>
#include <set>

#include "core/base/ids.h"
#include "core/namespace/store/schema.h"
#include "core/placement/cluster_map.h"
#include "core/placement/failure_domains.h"
#include "core/placement/placement.h"
#include "core/repair/repair_need.h"

namespace dogfs::repair {

class DrainPlan {
 public:
  // `strategy` outlives the plan.
  DrainPlan(const placement::ClusterMap& map, std::set<NodeId> servers, UnresponsiveServers silence,
            const placement::Strategy& strategy);
  void add(BlockId block, const metadata::BlockRow& row);

  // The blocks, and their bytes, that cannot be drained because all possible targets are full.
  uint64_t blocks_without_space() const { return blocks_without_space_; }
  uint64_t bytes_without_space() const { return bytes_without_space_; }
  // Blocks that survive the loss of any zone or machine now, and would not afterwards.
  uint64_t exposed() const { return exposed_; }

 private:
  void convert(BlockId block, const metadata::BlockRow& row);
  void charge(NodeId node, uint64_t bytes);

  const std::set<NodeId> servers_;
  UnresponsiveServers silence_;
  const placement::Strategy& strategy_;
  placement::ClusterMap then_;
  const placement::FailureDomains domains_;
  placement::Planned planned_;
  uint64_t blocks_without_space_ = 0;
  uint64_t bytes_without_space_ = 0;
  uint64_t exposed_ = 0;
};

}  // namespace dogfs::repair
