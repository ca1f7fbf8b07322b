#include "sim/run/faults/injector.h"

#include <algorithm>

#include "core/placement/policy.h"
#include "sim/run/cluster/cluster.h"
#include "sim/run/faults/obstacles.h"
#include "sim/run/scenario/node_sets.h"
#include "sim/world/disk_image.h"
#include "sim/world/fabric.h"
#include "sim/world/host.h"
#include "sim/world/process.h"
#include "sim/world/world.h"

namespace dogfs::sim {
namespace {

// A few such syncs in a row make a leader take its disk for hung (core/raft/README.md).
constexpr Duration kCrawlingSync = 200ms;
// A leader hands over for no less than these (nodes/metadata/raft/README.md).
constexpr uint64_t kCrawlingRoundTripMs = 25;
constexpr uint64_t kCrawlingProcessorFactor = 6;

bool spoils_bytes(FaultKind kind) {
  return kind == FaultKind::kBitRot || kind == FaultKind::kSectorErrors ||
         kind == FaultKind::kLostDisk || kind == FaultKind::kDeadDisk ||
         kind == FaultKind::kMisdirectedWrite;
}

// Faults that take a server away from its group while they last.
bool impairs(FaultKind kind) {
  return kind != FaultKind::kClog && kind != FaultKind::kReset && kind != FaultKind::kWallClock &&
         kind != FaultKind::kBitRot && kind != FaultKind::kSectorErrors &&
         kind != FaultKind::kDeadDisk && kind != FaultKind::kMisdirectedWrite;
}

bool goes_down(FaultKind kind) { return kind == FaultKind::kKill || kind == FaultKind::kPowerLoss; }

// A leader gives way for these, but notices them only when its group has work.
bool makes_crawl(const Fault& fault, Host& host) {
  if (fault.kind == FaultKind::kDiskSlow)
    return static_cast<int64_t>(fault.amount) * host.disk_model().timing().sync >= kCrawlingSync;
  if (fault.kind == FaultKind::kClog)
    return (fault.peer.empty() || fault.peer.starts_with("meta")) &&
           fault.amount * (fault.direction == Direction::kBoth ? 2 : 1) >= kCrawlingRoundTripMs;
  if (fault.kind == FaultKind::kSlowProcessor) return fault.amount >= kCrawlingProcessorFactor;
  // A leader gives way when a request needs chunk servers that it cannot reach.
  if (fault.kind == FaultKind::kPartition) return fault.peer.starts_with("chunk");
  return fault.kind == FaultKind::kDiskStall;
}

// How long a machine that is to go down at a disk operation is waited for.
constexpr Duration kTrapPatience = 8s;

constexpr std::string_view kDrainingServer = "chunk:draining";
constexpr std::string_view kWritingMount = "mount:writing";
constexpr Duration kLookForRole = 50ms;

bool has(const std::vector<Host*>& hosts, const Host& host) {
  return std::ranges::count(hosts, &host) > 0;
}

void boot_if_down(Host& host) {
  if (!host.up()) host.boot();
}

void add(Tally& tally, std::string name, uint64_t count) { tally[std::move(name)] += count; }

// A new server that starts without its disk joins with the empty mount point, and what it stores
// there is covered when the disk is mounted: that is a loss that nobody can tell from outside.
bool has_joined(Host& host) {
  const auto paths = host.disk_image().durable_paths();
  return std::ranges::any_of(paths, [](const auto& path) { return path.ends_with("identity"); });
}

}  // namespace

Injector::Injector(World& world, Cluster& cluster, RaftWatch& watch, const Scenario& scenario)
    : world_(world),
      cluster_(cluster),
      watch_(watch),
      scenario_(scenario),
      random_(world.random("injector")),
      damaged_(cluster.chunk()[random_.below(cluster.chunk().size())]),
      aimed_(watch, cluster, world.random("aimed faults"),
             [this](const Fault& fault, FaultStep step, std::string victim) {
               release(fault, step, std::move(victim));
             }) {
  watch.on_reconfiguration([this](GroupId group) { reconfigured(group); });
  cluster.on_change([this] { note_disturbance(); });
}

void Injector::start() {
  for (const Fault& fault : scenario_.faults) {
    for (const Duration at : times_of(fault, scenario_.faults_until)) {
      const Duration wait = Instant(at) - world_.now();
      // The repetitions that a slow start has missed would all come at once.
      if (at > fault.at && wait <= 0s) continue;
      world_.after(std::max(Duration{}, wait), [this, &fault] { arm_or_inject(fault); });
    }
  }
}

void Injector::arm_or_inject(const Fault& fault) {
  if (!fault.after.empty())
    aimed_.arm(fault);
  else if (fault.victim == kDrainingServer || fault.victim == kWritingMount)
    await_role(fault);
  else
    inject(fault);
}

void Injector::await_role(const Fault& fault) {
  if (healed_) return;
  if (!victims(fault.victim).empty()) return inject(fault);
  world_.after(kLookForRole, [this, &fault] { await_role(fault); });
}

// On those of its disks that are being emptied.
uint64_t Injector::shards_to_move(Host& host) const {
  uint64_t shards = 0;
  for (const std::string& directory : cluster_.data_directories()) {
    if (host.disk_image().find_durable(directory + "/draining") == nullptr) continue;
    const std::string top = directory + "/shards";
    const std::vector<DirectoryEntry> none;
    for (const DirectoryEntry& entry : host.disk_image().list(top).value_or(none))
      shards += entry.is_directory ? host.disk_image().list(top + "/" + entry.name)->size() : 1;
  }
  return shards;
}

// From inside the node that takes the step: the fault comes as an event of the world.
void Injector::release(const Fault& fault, FaultStep step, std::string victim) {
  world_.after(fault.after.at(step),
               [this, &fault, step, victim = std::move(victim)] { inject(fault, victim, step); });
}

// A change in another group is no reason for the root group to change its leader.
void Injector::reconfigured(GroupId group) {
  aimed_.reconfigured(group);
  if (group == kRootGroup || disturbances_.empty() ||
      disturbances_.back().well != majority_is_well())
    note_by_hand();
}

void Injector::note_by_hand() {
  note_disturbance();
  disturbances_.back().by_hand = true;
}

void Injector::inject(const Fault& fault, const std::string& victim,
                      std::optional<FaultStep> step) {
  if (healed_ || withheld_) return;
  if (fault.kind == FaultKind::kAdminUpgrade) return ask_for_upgrade(fault, {});
  if (fault.kind == FaultKind::kReset) {
    tell_of_instant(fault, nullptr);
    if (const auto& point = fault.point; point && !point->to.empty())
      add(injected_, "reset",
          world_.fabric().reset_between(world_.host(point->node), world_.host(point->to)));
    else
      for (uint64_t i = 0; i < fault.amount; ++i)
        if (world_.fabric().reset_one(random_)) add(injected_, "reset", 1);
    note_disturbance();
    return;
  }
  const std::vector<Host*> struck = victims(victim);
  const bool splits = fault.kind == FaultKind::kPartition && is_node_set(victim);
  std::vector<Host*> far_side = splits ? peers_of(fault) : std::vector<Host*>();
  std::erase_if(far_side, [&struck](const Host* host) { return has(struck, *host); });
  for (Host* host : struck) inject_into(fault, *host, step, splits ? &far_side : nullptr);
}

void Injector::ask_for_upgrade(const Fault& fault, UpgradeOperator::Answered answered) {
  tell_of_instant(fault, nullptr);
  upgrades_.ask_for_upgrade(std::move(answered));
}

placement::ResolvedRoles Injector::strike(const Fault& fault) {
  if (healed_ || withheld_) return {.misses = {"the faults are over"}};
  if (fault.kind == FaultKind::kReset) {
    const uint64_t before = world_.fabric().counts().resets;
    inject(fault);
    if (world_.fabric().counts().resets > before) return {};
    return {.misses = {"there is no such connection"}};
  }
  placement::ResolvedRoles reach = hosts_of_step(fault.victim, {});
  const std::vector<Host*> hosts = hosts_named(reach.nodes);
  const placement::ResolvedRoles peers = hosts_of_step(fault.peer, {.spared = reach.nodes});
  reach.add_misses_of(peers);
  std::vector<Host*> far_side = fault.peer.empty() ? peers_of(fault) : hosts_named(peers.nodes);
  if (fault.kind == FaultKind::kPartition && is_node_set(fault.victim))
    std::erase_if(far_side, [&hosts](const Host* host) { return has(hosts, *host); });
  for (Host* host : hosts) {
    if (inject_into(fault, *host, std::nullopt, &far_side)) continue;
    std::erase(reach.nodes, host->name());
    reach.misses.push_back(why_spared(fault, *host));
  }
  return reach;
}

std::string Injector::why_spared(const Fault& fault, Host& host) const {
  if (scenario_.within_budget && !within_budget(fault, host))
    return fmt::format("the budget spares {}", host.name());
  const std::string obstacle = obstacle_in_state(
      fault, host.name(), {.is_down = !host.up(), .has_fault = under_way(fault.kind, host)});
  return obstacle.empty() ? other_obstacle(fault, host.name()) : obstacle;
}

bool Injector::inject_into(const Fault& fault, Host& host, std::optional<FaultStep> step,
                           const std::vector<Host*>* far_side) {
  const std::string name(fault_name(fault.kind));
  if (scenario_.within_budget && !within_budget(fault, host)) {
    add(injected_, "left_out_by_budget", 1);
    return false;
  }
  const uint64_t number = next_number_++;
  const uint64_t instants = instants_;
  End end = begin(fault, host, number, far_side);
  if (!end) return instants_ > instants;
  if (begun_)
    end = [undo = std::move(end), told = begun_(fault, &host, true)] {
      told();
      undo();
    };
  if (fault.amount == 0 || !goes_down(fault.kind)) add(injected_, name, 1);
  if (fault.direction != Direction::kBoth) add(injected_, name + "_one_way", 1);
  const bool small = fault.kind == FaultKind::kDiskFull && fault.amount > 0;
  if (small) add(injected_, "small_disk", 1);
  if (has(cluster_.mounts(), host)) add(injected_, name + "_of_mount", 1);
  if (fault.kind == FaultKind::kBandwidth && has(cluster_.clients(), host))
    add(injected_, "bandwidth_of_client", 1);
  if (fault.kind == FaultKind::kClog && fault.victim == "metadata:all" &&
      fault.peer == fault.victim)
    add(injected_, "far_voters", 1);
  if (fault.kind == FaultKind::kNewAddress && fault.victim == "all")
    add(injected_, "new_address_of_all", 1);
  if (fault.every) add(injected_, "repeating_faults", 1);
  if (is_node_set(fault.victim)) add(injected_, "victims_in_sets", 1);
  if (step) add(injected_, fmt::format("faults_after_{}", step_name(*step)), 1);
  if (step && is_of_transaction(*step)) add(injected_, "faults_in_transactions", 1);
  if (fault.victim == kDrainingServer) add(injected_, name + "_in_disk_drain", 1);
  if (fault.victim == "metadata:relay") add(injected_, "faults_of_relays", 1);
  if (fault.victim == kWritingMount) add(injected_, "faults_in_locked_writes", 1);
  const bool crawls = makes_crawl(fault, host);
  active_.emplace(number,
                  Active{&host, fault.kind, impairs(fault.kind) && !small, std::move(end), crawls});
  if (has(cluster_.metadata(), host)) note_disturbance();
  const bool trap = fault.amount > 0 && goes_down(fault.kind);
  const auto duration = trap ? std::optional(kTrapPatience) : fault.duration;
  if (!duration) return true;
  world_.after(*duration, [this, number] {
    if (active_.contains(number) && !active_.at(number).has_sprung) finish(number);
  });
  return true;
}

void Injector::on_fault(Begun begun) {
  if (begun_)
    begun = [first = std::move(begun_), second = std::move(begun)](const Fault& fault,
                                                                   const Host* victim, bool lasts) {
      return [one = first(fault, victim, lasts), other = second(fault, victim, lasts)] {
        one();
        other();
      };
    };
  begun_ = std::move(begun);
}

void Injector::tell_of_instant(const Fault& fault, const Host* victim) {
  ++instants_;
  if (begun_) begun_(fault, victim, false);
}

void Injector::finish(uint64_t number) {
  const auto found = active_.find(number);
  if (found == active_.end()) return;
  const End end = std::move(found->second.end);
  const bool metadata = has(cluster_.metadata(), *found->second.host);
  active_.erase(found);
  end();
  if (metadata) note_disturbance();
}

void Injector::note_disturbance() {
  const bool crawls = std::ranges::any_of(active_, [this](const auto& entry) {
    return entry.second.crawls && entry.second.host == cluster_.leader();
  });
  disturbances_.push_back({.when = world_.now(),
                           .well = majority_is_well(),
                           .flaky = metadata_links_are_flaky(),
                           .leader_crawls = crawls});
}

bool Injector::metadata_links_are_flaky() const {
  return std::ranges::any_of(active_, [this](const auto& entry) {
    const Active& active = entry.second;
    return degrades_links(active.kind) && active.impairs && has(cluster_.metadata(), *active.host);
  });
}

bool Injector::is_well(Host& host) const {
  if (!host.up() || host.process()->ended() || &host == blank_) return false;
  return std::ranges::none_of(active_, [&host](const auto& entry) {
    const Active& active = entry.second;
    // With a full disk a server goes on in its reserve.
    if (active.host != &host || active.kind == FaultKind::kDiskFull) return false;
    if (active.kind == FaultKind::kFailedSync) return host.disk_model().syncs_to_fail() > 0;
    return active.impairs || active.kind == FaultKind::kClog;
  });
}

// Of those that vote now; of both halves, while members change; in every group.
bool Injector::majority_is_well() const {
  const auto majority = [this](const std::vector<raft::Member>& voters) {
    const auto well = std::ranges::count_if(voters, [this](const raft::Member& voter) {
      Host* host = cluster_.host_of(voter);
      return host != nullptr && is_well(*host);
    });
    return voters.empty() || 2 * static_cast<size_t>(well) > voters.size();
  };
  const auto has_majority = [&](const auto& entry) {
    const raft::Configuration& group = entry.second.configuration;
    return majority(group.voters) && majority(group.outgoing);
  };
  return !watch_.configuration().empty() && std::ranges::all_of(watch_.groups(), has_majority);
}

void Injector::heal() {
  world_.trace().act("injector", "all faults end");
  while (!active_.empty()) finish(active_.begin()->first);
  world_.fabric().heal();
  upgrades_.heal();
  for (const auto* hosts : {&cluster_.metadata(), &cluster_.chunk(), &cluster_.clients()})
    for (Host* host : *hosts)
      if (cluster_.is_in_service(*host)) boot_if_down(*host);
  for (const Fault& fault : scenario_.lasting) {
    const uint64_t before = next_number_;
    inject(fault);
    for (const auto& [number, active] : active_)
      if (number >= before) cluster_.excuse(*active.host);
    if (next_number_ > before) add(injected_, "lasting", 1);
  }
  healed_ = true;
  note_disturbance();
}

placement::NodeNames Injector::heal(const placement::NodeNames& hosts) {
  std::vector<uint64_t> numbers;
  std::vector<std::string> healed;
  for (const auto& [number, active] : active_) {
    if (std::ranges::count(hosts, active.host->name()) == 0) continue;
    numbers.push_back(number);
    if (std::ranges::count(healed, active.host->name()) == 0) healed.push_back(active.host->name());
  }
  for (const uint64_t number : numbers) finish(number);
  return healed;
}

// A minority of the metadata servers may be away at once; chunk servers as many as a read can
// spare; bytes are spoiled on one chunk server alone. Losing power all together is always allowed:
// what is durable survives it.
bool Injector::within_budget(const Fault& fault, Host& host) const {
  const bool metadata = has(cluster_.metadata(), host);
  const bool blank = spoils_bytes(fault.kind) || fault.kind == FaultKind::kMissingMount;
  if (blank && metadata) return may_lose_disk(host);
  if (fault.kind == FaultKind::kMissingMount && !has_joined(host)) return false;
  if (spoils_bytes(fault.kind) && &host != damaged_) return false;
  const bool all = fault.victim.ends_with("all") && !is_node_set(fault.victim);
  if (fault.exempt || all || !impairs(fault.kind)) return true;
  const auto& kin = metadata ? cluster_.metadata() : cluster_.chunk();
  if (!has(kin, host)) return true;  // a client
  std::vector<const Host*> away;
  if (metadata && blank_ != nullptr) away.push_back(blank_);
  for (const auto& [number, active] : active_)
    if (active.impairs && active.host != &host && has(kin, *active.host) &&
        std::ranges::count(away, active.host) == 0)
      away.push_back(active.host);
  std::erase(away, &host);
  // An operator may have taken some out of the group, or be about to.
  const bool for_good = !fault.duration && scenario_.operator_every > 0s;
  const bool two_decide = fewest_voters(true) < kVotersKept;
  if (metadata && for_good && two_decide) return false;
  const size_t voters = std::min(for_good ? kVotersKept : kin.size(), fewest_voters(false));
  const size_t allowed = metadata ? std::max<size_t>(1, (std::max<size_t>(voters, 1) - 1) / 2) : 2;
  return away.size() + 1 <= allowed;
}

// Of any group. A partitioned cluster may shrink a group while a fault lasts.
size_t Injector::fewest_voters(bool also_outgoing) const {
  size_t fewest = scenario_.cluster.groups.count > 1 ? kVotersKept : SIZE_MAX;
  for (const auto& [id, group] : watch_.groups()) {
    const raft::Configuration& members = group.configuration;
    if (id != kRootGroup && members.empty()) continue;
    fewest = std::min(fewest, members.voters.size());
    if (also_outgoing && members.joint()) fewest = std::min(fewest, members.outgoing.size());
  }
  return fewest;
}

// For good: one of three or more.
bool Injector::may_lose_disk(const Host& host) const {
  return cluster_.shape().metadata >= 3 && (blank_ == nullptr || blank_ == &host);
}

Injector::End Injector::begin(const Fault& fault, Host& host, uint64_t number,
                              const std::vector<Host*>* far_side) {
  switch (fault.kind) {
    case FaultKind::kKill:
    case FaultKind::kPowerLoss:
    case FaultKind::kPause:
    case FaultKind::kNewAddress:
    case FaultKind::kLostDisk: return begin_down(fault, host, number);
    case FaultKind::kStop: return begin_stop(host);
    case FaultKind::kFirewall: return begin_firewall(host);
    case FaultKind::kSlowProcessor: return begin_slow_processor(fault, host);
    case FaultKind::kSlowNames: return begin_slow_names(fault, host);
    case FaultKind::kMissingMount: return begin_without_disk(host);
    case FaultKind::kPartition: return begin_partition(fault, host, far_side);
    case FaultKind::kClog:
    case FaultKind::kPacketLoss:
    case FaultKind::kBandwidth:
    case FaultKind::kMtu:
    case FaultKind::kCorruption:
      return links_.begin(fault, host, far_side != nullptr ? *far_side : peers_of(fault));
    case FaultKind::kUpgrade:
    case FaultKind::kRollBack: return upgrades_.change_build(fault, host);
    case FaultKind::kFailedSync:
    case FaultKind::kMisdirectedWrite:
    case FaultKind::kDiskErrors:
    case FaultKind::kDiskSlow:
    case FaultKind::kDiskStall:
    case FaultKind::kDiskFull: return begin_disk(fault, host, number);
    case FaultKind::kBitRot:
    case FaultKind::kSectorErrors: spoil(fault, host); return {};
    case FaultKind::kDeadDisk:
      if (!kill_disk(host)) return {};
      if (fault.duration) return [&host] { host.disk_model().revive(); };
      add(injected_, std::string(fault_name(fault.kind)), 1);
      tell_of_instant(fault, &host);
      return {};
    case FaultKind::kWallClock: return begin_jump(fault, host);
    case FaultKind::kAdminUpgrade:
    case FaultKind::kReset: return {};
  }
  return {};
}

Injector::End Injector::begin_down(const Fault& fault, Host& host, uint64_t number) {
  // A step may take the disk of a server that is down.
  const bool by_hand = fault.kind == FaultKind::kLostDisk && scenario_.step_clients > 0;
  if (!host.up() && !by_hand) return {};
  if (fault.kind == FaultKind::kPause) return begin_pause(host);
  if (fault.kind == FaultKind::kNewAddress && fault.duration == 0s &&
      has(cluster_.clients(), host)) {
    world_.fabric().change_address(host);
    add(injected_, "new_address_of_running_client", 1);
    return [] {};
  }
  if (fault.kind == FaultKind::kLostDisk) {
    host.lose_disk();
    if (has(cluster_.metadata(), host)) blank_ = &host;
    cluster_.give_up(host);
  } else if (fault.amount > 0) {
    return begin_trap(fault, host, number);
  } else if (fault.kind == FaultKind::kKill) {
    host.crash();
  } else {
    host.power_off();
  }
  if (fault.kind == FaultKind::kNewAddress) world_.fabric().change_address(host);
  return [this, &host] {
    if (cluster_.is_in_service(host)) boot_if_down(host);
  };
}

Injector::End Injector::begin_pause(Host& host) {
  Process* process = host.process();
  if (process->paused()) return {};
  world_.trace().act(host.name(), "is paused");
  process->pause();
  return [this, &host, process] {
    if (host.process() != process) return;
    world_.trace().act(host.name(), "is resumed");
    process->resume();
  };
}

// A server that has not stopped by the end of the fault is killed.
Injector::End Injector::begin_stop(Host& host) {
  if (!host.up()) return {};
  world_.trace().act(host.name(), "is asked to stop");
  host.process()->terminate();
  return [this, &host, process = host.process()] {
    if (host.process() == process) host.crash();
    if (cluster_.is_in_service(host)) boot_if_down(host);
  };
}

Injector::End Injector::begin_firewall(Host& host) {
  if (host.has_firewall()) return {};
  world_.trace().act(host.name(), "accepts no new connection");
  host.set_firewall(true);
  return [&host] { host.set_firewall(false); };
}

Injector::End Injector::begin_slow_processor(const Fault& fault, Host& host) {
  if (under_way(fault.kind, host)) return {};
  world_.trace().act(host.name(), "has a processor that is {} times slower", fault.amount);
  host.slow_processor(fault.amount);
  return [&host] { host.slow_processor(1); };
}

Injector::End Injector::begin_slow_names(const Fault& fault, Host& host) {
  if (under_way(fault.kind, host)) return {};
  world_.trace().act(host.name(), "has a {}", fault_in_words(fault));
  world_.fabric().set_name_service(host, {.delay = std::chrono::milliseconds(fault.amount)});
  return [this, &host] { world_.fabric().set_name_service(host, {}); };
}

// The machine goes down in the middle of what its disk is asked to do.
Injector::End Injector::begin_trap(const Fault& fault, Host& host, uint64_t number) {
  const bool power = fault.kind == FaultKind::kPowerLoss;
  const Duration down = fault.duration.value_or(1s);
  host.disk_model().set_trap(fault.amount, [this, &host, number, power, down] {
    add(injected_, power ? "power_loss" : "kill", 1);
    add(injected_, power ? "power_loss_in_disk_operation" : "kill_in_disk_operation", 1);
    if (active_.contains(number)) active_.at(number).has_sprung = true;
    power ? host.power_off() : host.crash();
    note_disturbance();
    world_.after(down, [this, number] { finish(number); });
    return true;
  });
  return [&host] {
    host.disk_model().clear_trap();
    boot_if_down(host);
  };
}

// A second fault of a kind is left out: the end of the first would be that of both.
bool Injector::under_way(FaultKind kind, const Host& host) const {
  return std::ranges::any_of(active_, [&](const auto& entry) {
    return entry.second.kind == kind && entry.second.host == &host;
  });
}

void Injector::block(Host& from, Host& to) {
  if (blocks_[{&from, &to}]++ == 0) world_.fabric().block(from, to);
}

void Injector::unblock(Host& from, Host& to) {
  if (--blocks_[{&from, &to}] == 0) world_.fabric().unblock(from, to);
}

Injector::End Injector::begin_partition(const Fault& fault, Host& host,
                                        const std::vector<Host*>* far_side) {
  std::vector<Host*> others = far_side != nullptr ? *far_side : peers_of(fault);
  std::erase(others, &host);
  if (others.empty()) return {};
  world_.trace().act(host.name(), "is cut off, {}",
                     fault.direction == Direction::kBoth ? "both ways"
                     : fault.direction == Direction::kIn ? "hears nothing"
                                                         : "is not heard");
  const bool in = fault.direction != Direction::kOut;
  const bool out = fault.direction != Direction::kIn;
  for (Host* other : others) {
    if (in) block(*other, host);
    if (out) block(host, *other);
  }
  return [this, &host, others, in, out] {
    world_.trace().act(host.name(), "is connected again");
    for (Host* other : others) {
      if (in) unblock(*other, host);
      if (out) unblock(host, *other);
    }
  };
}

Injector::End Injector::begin_jump(const Fault& fault, Host& host) {
  const Duration jump = std::chrono::milliseconds(fault.amount) * (fault.backwards ? -1 : 1);
  world_.trace().act(host.name(), "has a clock that jumps by {} ms", to_ms(jump));
  host.set_wall_offset(host.wall_offset() + jump);
  if (fault.backwards) add(injected_, "wall_clock_back", 1);
  if (fault.duration) return [&host, jump] { host.set_wall_offset(host.wall_offset() - jump); };
  add(injected_, std::string(fault_name(fault.kind)), 1);
  tell_of_instant(fault, &host);
  return {};
}

void Injector::count(Tally& tally) const {
  for (const auto& [name, count] : injected_) tally[name] += count;
  const NetworkFaultCounts& network = world_.fabric().counts();
  add(tally, "partition.effect", network.pieces_held_back + network.connects_blocked);
  add(tally, "clog.effect", network.pieces_slowed);
  add(tally, "packet_loss.effect", network.packets_lost);
  add(tally, "bandwidth.effect", network.pieces_queued);
  add(tally, "corruption.effect", network.packets_changed);
  add(tally, "mtu.effect", network.large_packets_lost);
  add(tally, "slow_names.effect", network.lookups_slowed);
  add(tally, "new_address.effect", network.stale_connects);
  upgrades_.count(tally);
  for (const auto& host : world_.hosts()) {
    add(tally, "wall_clock.effect", host->wrong_wall_readings());
    add(tally, "failed_sync.effect", host->disk_model().syncs_failed());
    add(tally, "misdirected_write.effect", host->disk_model().writes_misdirected());
  }
  add(tally, "reset.effect", network.resets_seen);
  add(tally, "connection_timeout", network.timeouts);
  for (const auto* hosts : {&cluster_.metadata(), &cluster_.chunk()}) {
    for (Host* host : *hosts) {
      for (size_t i = 0; i < kDiskFaultKinds; ++i) {
        const auto kind = static_cast<DiskFault>(i);
        const auto& counted = host->disk_image().counts()[kind];
        const std::string name = fmt::format("disk.{}", disk_fault_name(kind));
        // How often the injector began a stall or slowness is counted by itself.
        if (kind != DiskFault::kStall && kind != DiskFault::kSlow)
          add(tally, name, counted.injected);
        add(tally, name + ".effect", counted.took_effect);
      }
    }
  }
}

}  // namespace dogfs::sim
