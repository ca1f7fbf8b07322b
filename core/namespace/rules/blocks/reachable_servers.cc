#include "core/namespace/rules/blocks/reachable_servers.h"

#include "core/base/check.h"
#include "core/base/limits.h"
#include "core/namespace/store/access/features.h"

namespace dogfs::metadata {

Result<> check_avoided(const std::vector<NodeId>& avoid) {
  if (avoid.size() <= limits::kShardsMax) return {};
  return fail(Code::kTooLarge,
              "the request names {} chunk servers to avoid; at most {} are allowed", avoid.size(),
              limits::kShardsMax);
}

std::vector<NodeId> reachable_first(const Tables& tables, placement::Choice choice,
                                    const std::vector<NodeId>& avoid) {
  if (avoid.empty()) return placement_strategy(tables).choose(tables.map(), choice);
  placement::ClusterMap map = tables.map();
  for (const NodeId node : avoid) {
    const auto* known = map.find(node);
    if (known == nullptr || known->state != placement::NodeState::kLive) continue;
    CHECK(map.set_state(node, placement::NodeState::kSuspect).has_value());
  }
  auto chosen = placement_strategy(tables).choose(map, choice);
  if (chosen.size() == choice.count) return chosen;
  choice.count -= static_cast<uint32_t>(chosen.size());
  choice.exclude.insert(choice.exclude.end(), chosen.begin(), chosen.end());
  for (const NodeId node : placement_strategy(tables).choose(tables.map(), choice))
    chosen.push_back(node);
  return chosen;
}

}  // namespace dogfs::metadata
