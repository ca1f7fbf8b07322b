#include "tools/staging/staged_faults.h"

#include <algorithm>
#include <utility>

#include "core/env/compute.h"
#include "core/env/nursery.h"

namespace dogfs::tool {

using sim::Direction;
using sim::Fault;
using sim::FaultKind;

namespace {

constexpr std::string_view kMetadata = "meta-";
constexpr std::string_view kChunk = "chunk-";

}  // namespace

bool fills_disks(const sim::Scenario& scenario) {
  const auto has = [&](FaultKind kind) {
    return std::ranges::count(scenario.faults, kind, &Fault::kind) +
               std::ranges::count(scenario.lasting, kind, &Fault::kind) >
           0;
  };
  return has(FaultKind::kDiskFull) && !has(FaultKind::kLostDisk) && !has(FaultKind::kMissingMount);
}

const char* cannot_be_staged(const Fault& fault, const sim::Scenario& scenario) {
  const bool down = fault.kind == FaultKind::kKill || fault.kind == FaultKind::kPowerLoss;
  if (fault.victim.starts_with("client") || fault.peer.starts_with("client"))
    return "the clients are one process";
  if (down && fault.amount > 0) return "a real disk does not count its operations";
  if (fault.after_reconfiguration) return "a change of the members is seen too late";
  if (fault.awaits_transaction()) return "a step of a transaction is seen too late";
  if (fault.victim == "chunk:draining") return "a move between disks is seen too late";
  if (fault.kind == FaultKind::kDiskFull && fault.amount > 0) return "disks are filled wholly";
  switch (fault.kind) {
    case FaultKind::kKill:
    case FaultKind::kPowerLoss:
    case FaultKind::kPause:
    case FaultKind::kPartition:
    case FaultKind::kLostDisk:
    case FaultKind::kMissingMount:
    case FaultKind::kBitRot: return nullptr;
    case FaultKind::kClog:
    case FaultKind::kReset: return "the network of the machine is not slowed or reset";
    case FaultKind::kDiskErrors:
    case FaultKind::kDiskSlow:
    case FaultKind::kDiskStall:
    case FaultKind::kSectorErrors:
    case FaultKind::kDeadDisk: return "it takes a disk that fails";
    case FaultKind::kDiskFull:
      return fills_disks(scenario) ? nullptr : "disks are also lost or unmounted in this scenario";
    case FaultKind::kWallClock: return "the clock is the machine's";
  }
  return "it is not known";
}

StagedFaults::StagedFaults(Env& env, const sim::RunClock& clock, StagedCluster& cluster,
                           GroupWatch& watch, const sim::Scenario& scenario, Random random,
                           Tell tell)
    : env_(env),
      clock_(clock),
      cluster_(cluster),
      watch_(watch),
      scenario_(scenario),
      random_(random),
      tell_(std::move(tell)) {}

Task<> StagedFaults::run() {
  co_await nursery(env_, [this](Nursery& children) {
    for (const Fault& fault : scenario_.faults)
      if (cannot_be_staged(fault, scenario_) == nullptr) children.spawn(stage(fault));
    return children.join();
  });
}

Task<> StagedFaults::stage(Fault fault) {
  const Instant ends(scenario_.faults_until);
  co_await env_.sleep(Instant(fault.at) - clock_.now());
  if (fault.after_election) {
    if (!co_await watch_.next_election(ends - clock_.now())) co_return;
    co_await env_.sleep(*fault.after_election);
  }
  if (clock_.now() >= ends) co_return;
  co_await nursery(env_, [&](Nursery& children) {
    for (auto& victim : victims(fault.victim)) children.spawn(stage_on(fault, std::move(victim)));
    return children.join();
  });
}

Task<> StagedFaults::stage_on(Fault fault, std::string victim) {
  const End end = co_await begin(fault, victim);
  const Duration rest = Instant(scenario_.faults_until) - clock_.now();
  co_await env_.sleep(std::min(fault.duration.value_or(rest), rest));
  if (!end) co_return;
  co_await this->end(end);
  tell_(fmt::format("{} is over it: {}", victim, fault_name(fault.kind)));
}

// Of the machine, which may take its time.
Task<StagedFaults::End> StagedFaults::begin(Fault fault, std::string victim) {
  ++begun_;
  tell_(fmt::format("{}: {}", victim, fault_name(fault.kind)));
  auto begun =
      co_await offload(env_, 0, [this, &fault, victim, random = random_.fork("act", begun_)] {
        return act(fault, victim, random);
      });
  if (!begun) troubles_.push_back(begun.error());
  co_return begun.value_or(End());
}

Task<> StagedFaults::end(End end) {
  if (auto ended = co_await offload(env_, 0, std::move(end)); !ended)
    troubles_.push_back(ended.error());
}

Task<> StagedFaults::begin_lasting() {
  for (Fault fault : scenario_.lasting) {
    if (cannot_be_staged(fault, scenario_) != nullptr) continue;
    // Of two that are cut off from each other, either may be the one that the leader does not hear.
    if (const auto peers = victims(fault.peer); peers.size() == 1) {
      fault.peer = peers.front();
      excused_.insert(fault.peer);
    }
    for (const auto& victim : victims(fault.victim)) {
      excused_.insert(victim);
      (void)co_await begin(fault, victim);
    }
  }
}

Result<StagedFaults::End> StagedFaults::act(const Fault& fault, const std::string& victim,
                                            Random random) {
  StagedCluster& cluster = cluster_;
  switch (fault.kind) {
    case FaultKind::kPause:
      TRY_VOID(cluster.pause(victim));
      return [&cluster, victim] { return cluster.resume(victim); };
    case FaultKind::kPartition: return cut_off(fault, victim);
    case FaultKind::kLostDisk:
      TRY_VOID(cluster.lose_disk(victim));
      return [&cluster, victim] { return cluster.bring_back(victim); };
    case FaultKind::kMissingMount:
      TRY_VOID(cluster.unmount(victim));
      return [&cluster, victim] { return cluster.mount(victim); };
    case FaultKind::kDiskFull:
      TRY_VOID(cluster.set_full(victim, true));
      return [&cluster, victim] { return cluster.set_full(victim, false); };
    case FaultKind::kBitRot: {
      TRY(flipped, cluster.rot(victim, fault.amount, random));
      (void)flipped;
      return End();
    }
    default:
      TRY_VOID(cluster.take_down(victim));
      return [&cluster, victim] { return cluster.bring_back(victim); };
  }
}

Result<StagedFaults::End> StagedFaults::cut_off(const Fault& fault, const std::string& victim) {
  std::vector<std::string> others = victims(fault.peer);
  if (fault.peer.empty()) {
    others = cluster_.network().hosts();
    others.emplace_back(StagedNetwork::kClients);
  }
  std::erase(others, victim);
  std::vector<std::pair<std::string, std::string>> ways;
  for (const auto& other : others) {
    if (fault.direction != Direction::kOut) ways.emplace_back(other, victim);
    if (fault.direction != Direction::kIn) ways.emplace_back(victim, other);
  }
  StagedNetwork& network = cluster_.network();
  for (const auto& [from, to] : ways) TRY_VOID(network.cut(from, to));
  return [&network, ways]() -> Result<void> {
    for (const auto& [from, to] : ways) TRY_VOID(network.join(from, to));
    return {};
  };
}

std::vector<std::string> StagedFaults::all(std::string_view kind) const {
  std::vector<std::string> names = cluster_.network().hosts();
  std::erase_if(names, [kind](const std::string& name) { return !name.starts_with(kind); });
  return names;
}

std::vector<std::string> StagedFaults::victims(const std::string& name) {
  if (name.empty()) return {};
  if (name.starts_with("group")) return sim::group_victims(name, watch_.groups(), random_);
  if (name == "all") return all("");
  if (name == "metadata:all") return all(kMetadata);
  if (name == "chunk:all") return all(kChunk);
  if (name.find(':') == std::string::npos) return {name};
  if (name == "metadata:leader")
    return watch_.leader().empty() ? std::vector<std::string>() : std::vector{watch_.leader()};
  std::vector<std::string> some = all(name.starts_with("chunk") ? kChunk : kMetadata);
  if (name == "metadata:follower") std::erase(some, watch_.leader());
  if (some.empty()) return {};
  return {some[random_.below(some.size())]};
}

}  // namespace dogfs::tool
