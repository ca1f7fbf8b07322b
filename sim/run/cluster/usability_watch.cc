#include "sim/run/cluster/usability_watch.h"

#include <algorithm>
#include <ranges>

#include "core/namespace/api/cluster_version.h"
#include "core/namespace/api/stand_ins.h"
#include "sim/check/promise/promise.h"
#include "sim/run/cluster/census_taker.h"
#include "sim/run/cluster/cluster.h"
#include "sim/world/disk_image.h"
#include "sim/world/fabric.h"

namespace dogfs::sim {
namespace {

using MachineRole = UsabilityRecord::Role;

constexpr Duration kSpaceIsLookedAtWithin = 500ms;
constexpr Duration kLookAtWorldEvery = 100ms;
constexpr uint64_t kLooksPerReadOfSettings = 5;
// With more work than this between two looks, a processor builds up a queue.
constexpr Duration kOverloadingWork = kLookAtWorldEvery * 9 / 10;
// The leaders then count the skipped time, and end all that has expired.
constexpr Duration kSkipIsCountedWithin = 2s;
constexpr Duration kLeaderStepsWithin = 1s;
// The longest delay of a drawn crash, and the silence after which a leader ends a lease.
constexpr Duration kCrashedLeasesEndWithin = 5s;
// A disk has room while it has so many blocks and so great a part free.
constexpr uint64_t kRoomInBlocks = 4;
constexpr uint64_t kRoomShare = 10;

}  // namespace

UsabilityWatch::UsabilityWatch(Cluster& cluster, const RaftWatch& raft, CensusTaker& census)
    : cluster_(cluster), raft_(raft), census_(census) {
  record_.set_patience(0, cluster.shape().operation_limit);  // a step outside any process
  now_.is_forming = true;
  cluster.world().look_at(cluster.now() + kLookAtWorldEvery, [this] { look_regularly(); });
}

void UsabilityWatch::look_regularly() {
  add_new_machines();
  measure_loads();
  if (now_.is_forming || ++regular_looks_ % kLooksPerReadOfSettings == 0) read_settings();
  look();
  cluster_.world().look_at(cluster_.now() + kLookAtWorldEvery, [this] { look_regularly(); });
}

void UsabilityWatch::set_patience(const std::string& machine, Duration limit) {
  add_new_machines();
  record_.set_patience(record_.id_of(machine), limit);
}

void UsabilityWatch::note_struck_message(const Host& host, Instant until) {
  add_new_machines();
  Instant& end = seen_[host.id()].misses_message_until;
  end = std::max(end, until);
  look();
}

void UsabilityWatch::note_crashing_worker() {
  add_new_machines();
  for (const Host* host : cluster_.mounts()) {
    Instant& end = seen_[host->id()].may_hold_leases_until;
    end = std::max(end, cluster_.now() + kCrashedLeasesEndWithin);
  }
  look();
}

const UsabilityRecord& UsabilityWatch::look() {
  add_new_machines();
  for (const auto& host : cluster_.world().hosts())
    now_.machines[host->id()] = hindrances_of(*host);
  const Duration skipped = cluster_.age() - cluster_.now().time_since_epoch();
  if (std::exchange(skipped_, skipped) != skipped)
    skip_ends_ = cluster_.now() + kSkipIsCountedWithin;
  if (cluster_.now() < skip_ends_)
    for (const Host* host : cluster_.metadata())
      now_.machines[host->id()].add(Hindrance::kSkippedTime);
  // A new cluster has no past that it could remember.
  if (now_.is_forming)
    for (Hindrances& all : now_.machines) all = {};
  now_.sync = {};
  for (Host* host : cluster_.metadata())
    now_.sync = std::max(now_.sync, host->disk_model().sync_time());
  find_paths();
  find_voters();
  record_.note(cluster_.now(), now_);
  return record_;
}

uint32_t UsabilityWatch::running_machine() const {
  const World::Owner* running = cluster_.world().running();
  return running == nullptr ? 0 : running->owner_id() >> World::Owner::kHostShift;
}

bool UsabilityWatch::can_read_all_without(const std::vector<uint32_t>& servers) {
  const StoredShards holdings = census_.holdings();
  std::set<NodeId> lost{NodeId()};
  for (const auto& [id, node] : census_.cluster_map().nodes())
    if (std::ranges::count(servers, record_.id_of(node.name)) > 0) lost.insert(id);
  return std::ranges::all_of(holdings, [&lost](const auto& entry) {
    const StoredBlockShards& block = entry.second;
    return std::ranges::count_if(block.holders, [&](NodeId node) {
             return !lost.contains(node);
           }) >= block.needed + block.spoiled;
  });
}

void UsabilityWatch::add_new_machines() {
  const auto& hosts = cluster_.world().hosts();
  for (; seen_.size() <= hosts.size(); seen_.emplace_back()) {
    const Host* host = hosts[seen_.size() - 1].get();
    const auto is_in = [host](const auto& kind) { return std::ranges::count(kind, host) > 0; };
    const MachineRole role = is_in(cluster_.metadata())   ? MachineRole::kMetadata
                             : is_in(cluster_.chunk())    ? MachineRole::kChunk
                             : is_in(cluster_.gateways()) ? MachineRole::kGateway
                             : is_in(cluster_.mounts())   ? MachineRole::kMount
                                                          : MachineRole::kClient;
    record_.add({host->name(), role, cluster_.shape().operation_limit});
  }
  now_.machines.resize(seen_.size());
}

void UsabilityWatch::measure_loads() {
  for (const auto& host : cluster_.world().hosts()) {
    Seen& seen = seen_[host->id()];
    const Processor* processor = host->up() ? host->process()->processor() : nullptr;
    const Duration spent = processor == nullptr ? Duration() : processor->spent();
    const Duration work = spent - std::exchange(seen.spent, spent);
    seen.is_overloaded = work >= kOverloadingWork && !host->has_slow_processor();
    if (cluster_.world().fabric().is_link_busy(*host))
      record_.note_busy_link(host->id(), cluster_.now(), kLookAtWorldEvery);
  }
}

// These are the operator's orders and who has joined, and no opinions on who answers.
void UsabilityWatch::read_settings() {
  const MergedLog& log = census_.log();
  const metadata::StateMachine& state = log.shadow(kRootGroup).state();
  const placement::Policy policy = state.settings().policy;
  for (const auto& commands = log.commands(); seen_commands_ < commands.size(); ++seen_commands_)
    if (const auto* set =
            std::get_if<metadata::SetLayout>(&commands[seen_commands_].command.operation);
        set != nullptr && set->layout.policy && commands[seen_commands_].response)
      widest_write_ = std::max(widest_write_, set->layout.policy->min_shards());
  now_.write_servers = std::max(policy.min_shards(), widest_write_);
  now_.stand_in_servers = metadata::allows_stand_ins(state.settings()) && !policy.replicated()
                              ? std::max(policy.data_shards(), policy.parity_shards() + 1)
                              : policy.min_shards();
  now_.spare_servers = std::min(policy.min_shards() - policy.data_shards(), 1U);
  now_.has_old_version = state.settings().cluster_version < metadata::newest_cluster_version() ||
                         cluster_.groups_await_upgrade();
  uint32_t joined = 0;
  now_.of_other_class.clear();
  for (const auto& [id, node] : state.cluster_map().nodes()) {
    if (node.kind != placement::NodeKind::kChunk) continue;
    ++joined;
    if (node.device_class != policy.device_class())
      now_.of_other_class.push_back(record_.id_of(node.name));
    seen_[record_.id_of(node.name)].is_drained =
        node.state == placement::NodeState::kDraining || node.state == placement::NodeState::kGone;
  }
  std::ranges::sort(now_.of_other_class);
  if (joined + cluster_.shape().newcomers >= cluster_.shape().chunk) now_.is_forming = false;
}

Hindrances UsabilityWatch::hindrances_of(Host& host) {
  if (!host.was_booted()) return {Hindrance::kNotStarted};
  Seen& seen = seen_[host.id()];
  const MachineRole role = record_.machines()[host.id()].role;
  Hindrances found;
  if (role == MachineRole::kMetadata || role == MachineRole::kChunk)
    found = hindrances_of_server(host);
  const bool has_restarted = std::exchange(seen.boots, host.boots()) != host.boots();
  const bool is_first = host.boots() == 1;
  const bool is_down = !host.up() || host.process()->ended() || host.process()->is_terminating();
  if (!is_down) seen.ran = cluster_.now();
  const bool is_long_down = cluster_.now() - seen.ran > kPromisedTimeMin;
  found.add(is_long_down ? Hindrance::kLongDown : Hindrance::kDown,
            is_down || (has_restarted && !is_first));
  const uint64_t moves = cluster_.world().fabric().moves_of(host);
  found.add(Hindrance::kMoved, std::exchange(seen.moves, moves) != moves);
  found.add(Hindrance::kPaused, host.up() && host.process()->paused());
  found.add(Hindrance::kSlowProcessor, host.has_slow_processor());
  found.add(Hindrance::kHeldUp, host.is_held_up());
  found.add(Hindrance::kOverload, seen.is_overloaded);
  found.add(Hindrance::kNetwork,
            host.has_firewall() || cluster_.world().fabric().has_trouble_with_names(host));
  found.add(Hindrance::kNetwork, cluster_.now() < seen.misses_message_until);
  // A server learns of new space only once it has run, with a sound disk, for a heartbeat's time.
  found.add(Hindrance::kNoRoom,
            cluster_.now() < seen.may_seem_full_until &&
                found.any_of({Hindrance::kDisk, Hindrance::kPaused, Hindrance::kDown}));
  if (found.any_of({Hindrance::kNoRoom}))
    seen.may_seem_full_until = cluster_.now() + kSpaceIsLookedAtWithin;
  if (role != MachineRole::kMount) return found;
  const auto is_own = [&host](Conditions::Pair pair) {
    return pair.first == host.id() || pair.second == host.id();
  };
  if (found.any_but({Hindrance::kLongDown}) || std::ranges::any_of(now_.cut, is_own))
    seen.may_hold_leases_until = cluster_.now() + kPromisedTimeMin;
  found.add(Hindrance::kHeldUp, cluster_.now() < seen.may_hold_leases_until);
  return found;
}

Hindrances UsabilityWatch::hindrances_of_server(Host& host) const {
  Hindrances found;
  found.add(Hindrance::kDisk, host.disk_model().is_troubled(cluster_.now()) || !host.mounted());
  found.add(Hindrance::kDamage, cluster_.is_given_up(host) || host.disk_image().was_damaged());
  const Space space = host.disk_image().space();
  const uint64_t room =
      std::max(kRoomInBlocks * cluster_.shape().block_bytes, space.total_bytes / kRoomShare);
  found.add(Hindrance::kNoRoom, space.free_bytes < room || seen_[host.id()].is_drained);
  const auto& servers = cluster_.keyring().servers();
  const auto keys = servers.find(host.name());
  const bool is_locked_out = keys != servers.end() && (keys->second.waits || keys->second.exposed);
  found.add(Hindrance::kKey, (is_locked_out && cluster_.keyring().secure()) ||
                                 cluster_.master_key_files().is_wrong(host));
  return found;
}

void UsabilityWatch::find_paths() {
  now_.cut.clear();
  Duration latency{};
  for (const auto& [ends, path] : cluster_.world().fabric().paths()) {
    // The product's clients repeat a request whose connection was reset. HTTP clients cannot.
    const bool was_reset = path.resets > 0 &&
                           record_.machines()[ends.second].role == MachineRole::kGateway &&
                           std::exchange(resets_[ends], path.resets) != path.resets;
    if (path.is_impaired() || was_reset)
      now_.cut.emplace_back(std::minmax(ends.first, ends.second));
    else
      latency = std::max(latency, path.latency() + path.extra);
  }
  std::ranges::sort(now_.cut);
  now_.cut.erase(std::ranges::unique(now_.cut).begin(), now_.cut.end());
  now_.round_trip = 2 * (latency + cluster_.shape().latency_max);
}

void UsabilityWatch::find_voters() {
  const auto before = std::exchange(now_.voters, {});
  for (const auto& [id, group] : raft_.groups())
    for (const auto* members : {&group.configuration.voters, &group.configuration.outgoing}) {
      std::vector<uint32_t> voters;
      for (const raft::Member& member : *members) {
        const Host* host = cluster_.host_of(member);
        voters.push_back(host == nullptr ? UINT32_MAX : host->id());
      }
      if (!voters.empty()) now_.voters.push_back(std::move(voters));
    }
  std::ranges::sort(now_.voters);
  now_.voters.erase(std::ranges::unique(now_.voters).begin(), now_.voters.end());
  now_.has_several_groups = raft_.groups().size() > 1;
  uint64_t terms = 0;
  for (const auto& [id, group] : raft_.groups()) terms += group.leader_term.value;
  const bool has_new_leader = std::exchange(terms_, terms) != terms && !now_.is_forming;
  // An election is due from the moment at which the leader stops.
  const auto lacks_leader = [this](const RaftWatch::Group& group) {
    return !group.led_at || cluster_.now() - *group.led_at > kLeaderStepsWithin ||
           (group.leader &&
            now_.of(record_.id_of(*group.leader)).any_of({Hindrance::kDown, Hindrance::kPaused}));
  };
  now_.changes_groups = std::exchange(groups_, raft_.groups().size()) != raft_.groups().size() ||
                        (now_.voters != before && !now_.is_forming) || has_new_leader ||
                        std::ranges::any_of(raft_.groups() | std::views::values, lacks_leader);
}

}  // namespace dogfs::sim
