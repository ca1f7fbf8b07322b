#include "sim/explore/strikes.h"

#include <algorithm>

#include <fmt/format.h>

#include "core/placement/policy.h"
#include "sim/explore/merged_points.h"
#include "sim/run/scenario/node_names.h"
#include "sim/run/scenario/steps.h"

namespace dogfs::sim {
namespace {

// Peers still wait for a server that returns so soon.
constexpr Duration kQuickReturn = 200ms;
// Beyond the limits for a peer's answer, and the time after which a chunk server counts as dead.
constexpr Duration kLongAbsence = 11s;
// Longer than a sync, so that the operation of the point fails.
constexpr Duration kDiskErrorLasts = 1ms;
constexpr uint64_t kEveryOperation = 1'000'000;

// Checkers and operators are no victims.
bool can_be_struck(const Scenario& scenario, const std::string& node) {
  return !node.empty() && !find_unknown_victim(scenario, node, "");
}

bool destroys_data(const Fault& fault) {
  using enum FaultKind;
  return fault.kind == kLostDisk || fault.kind == kBitRot || fault.kind == kSectorErrors ||
         fault.kind == kDeadDisk || fault.kind == kMisdirectedWrite || fault.kind == kMissingMount;
}

// As in the fault budget: one chunk server may lose data, and one of three metadata servers.
bool survives_lost_disk(const Scenario& scenario, const std::string& node) {
  const bool is_metadata = role_of_node(node) == "meta";
  const auto policy = placement::Policy::parse(scenario.cluster.policy);
  if (is_metadata ? scenario.cluster.metadata < 3
                  : role_of_node(node) != "chunk" || !policy || policy->parity_shards() == 0)
    return false;
  const auto has_used_budget = [is_metadata](const Fault& fault) {
    const bool of_chunk = fault.victim.starts_with("chunk") || fault.victim.starts_with("shard");
    const bool of_metadata = fault.victim.starts_with("meta");
    return destroys_data(fault) &&
           (fault.victim.contains(',') || (is_metadata ? !of_chunk : !of_metadata));
  };
  return std::ranges::none_of(timed_faults(scenario), has_used_budget) &&
         std::ranges::none_of(scenario.lasting, has_used_budget);
}

}  // namespace

std::vector<Fault> Strike::faults() const {
  const auto fault = [this](FaultKind what, std::optional<Duration> duration) {
    return Fault{.kind = what, .victim = victim, .peer = {}, .duration = duration, .point = point};
  };
  Fault cut = fault(FaultKind::kPartition, kLongAbsence);
  switch (kind) {
    case Kind::kKill: return {fault(FaultKind::kKill, kQuickReturn)};
    case Kind::kLostDisk: return {fault(FaultKind::kLostDisk, kQuickReturn)};
    case Kind::kPause: return {fault(FaultKind::kPause, kLongAbsence)};
    case Kind::kCutLink: cut.peer = point.to; return {cut};
    case Kind::kPowerLoss:
      // The message of a killed sender arrives. The message of a sender without power does not.
      if (point.to.empty() || victim != point.node)
        return {fault(FaultKind::kPowerLoss, kLongAbsence)};
      cut.direction = Direction::kOut;
      return {cut, fault(FaultKind::kPowerLoss, kLongAbsence)};
    case Kind::kLostMessage:
      return {{.kind = FaultKind::kReset,
               .victim = {},
               .peer = {},
               .amount = 1,
               .duration = {},
               .point = point}};
    case Kind::kDiskError: break;
  }
  Fault errors = fault(FaultKind::kDiskErrors, kDiskErrorLasts);
  errors.amount = kEveryOperation;
  return {errors};
}

std::string Strike::effect() const {
  const bool of_link = kind == Kind::kLostMessage || kind == Kind::kCutLink;
  return fmt::format("{} {} {} {} {}", at.time_since_epoch().count(), static_cast<int>(kind),
                     victim, of_link ? point.to : "", faults().size());
}

std::string describe(const Strike& strike) {
  using enum Strike::Kind;
  const auto fault = [&]() -> std::string {
    switch (strike.kind) {
      case kKill: return strike.victim + " is killed";
      case kPowerLoss: return strike.victim + " loses power";
      case kLostDisk: return strike.victim + " loses its disk";
      case kPause: return strike.victim + " is paused";
      case kLostMessage: return "the connection is reset";
      case kCutLink: return "the link is cut";
      case kDiskError: break;
    }
    return "the disk fails once";
  };
  return fmt::format("{} when {}", fault(), describe(strike.point));
}

std::vector<Strike> strikes_at(const Scenario& scenario, const SeenPoint& seen) {
  using enum Strike::Kind;
  const Point& point = seen.point;
  std::vector<Strike> strikes;
  const auto add = [&](Strike::Kind kind, const std::string& victim) {
    strikes.push_back({kind, victim, point, seen.at});
  };
  for (const std::string& node : {point.node, point.to}) {
    if (!can_be_struck(scenario, node)) continue;
    for (const Strike::Kind kind : {kKill, kPowerLoss, kPause}) add(kind, node);
    if (survives_lost_disk(scenario, node)) add(kLostDisk, node);
  }
  const bool has_victim = !strikes.empty();
  if (has_victim) add(point.to.empty() ? kDiskError : kLostMessage, point.node);
  if (can_be_struck(scenario, point.node) && can_be_struck(scenario, point.to) &&
      point.node != point.to)
    add(kCutLink, point.node);
  return strikes;
}

}  // namespace dogfs::sim
