#include "sim/run/runner/witness/recorder.h"

#include <algorithm>

#include "core/base/words.h"
#include "core/proto/namespace_codec.h"
#include "core/raft/core.h"
#include "sim/check/storage/stored_shards.h"
#include "sim/run/cluster/cluster.h"
#include "sim/run/cluster/image_disk.h"
#include "sim/run/faults/injector.h"
#include "sim/world/fabric.h"

namespace dogfs::sim {
namespace {

constexpr Duration kLookAtDataEvery = 100ms;

}  // namespace

Recorder::Recorder(Cluster& cluster, RaftWatch& watch)
    : cluster_(cluster),
      watch_(watch),
      log_(
          watch.order(),
          [&watch](GroupId id) -> const RaftSafety& { return watch.group(id).safety; },
          [](const raft::Entry& entry) { return proto::decode_command(entry.payload.text()); },
          unheard_) {
  for (const Host* host : cluster.metadata()) recording_.node(host->name());
  for (Host* host : cluster.chunk()) {
    recording_.node(host->name());
    disks_.push_back(std::make_unique<ImageDisk>(host->name(), host->disk_image(),
                                                 cluster.data_directories(), &host->disk_model()));
  }
  World& world = cluster.world();
  world.trace().set_listener([this](LogLevel level, std::string_view who, std::string_view what) {
    recording_.add_note(who, cluster_.now(), level >= LogLevel::kWarning, std::string(what));
  });
  world.on_life(
      [this](const Host& host) { recording_.set_running(host.name(), cluster_.now(), host.up()); });
  world.fabric().on_send(this, [this](const Transmission& transmission) { sent(transmission); });
  watch.on_step([this](const std::string& host, const raft::Core& core) { stepped(host, core); });
  sampling_loop();
}

void Recorder::detach() {
  cluster_.world().trace().set_listener({});
  cluster_.world().on_life({});
  cluster_.world().fabric().forget_listener(this);
  watch_.on_step({});
}

void Recorder::watch(Injector& injector) {
  injector.on_fault([this](const Fault& fault, const Host* victim, bool lasts) {
    const size_t span =
        recording_.begin(victim != nullptr ? victim->name() : Recording::kNetwork,
                         Recording::Kind::kFault, cluster_.now(), fault_in_words(fault));
    const auto end = [this, span] { recording_.end(span, cluster_.now()); };
    if (!lasts) end();
    return end;
  });
}

void Recorder::stepped(const std::string& host, const raft::Core& core) {
  const GroupId group = core.options().group;
  const std::string of_group = group == kRootGroup ? "" : fmt::format(" of group {}", group);
  const bool leads = core.role() == raft::Role::kLeader;
  recording_.set_lead(host, group.value, cluster_.now(),
                      leads ? fmt::format("leader{}, term {}", of_group, core.term()) : "");
  recording_.set_state(
      host, cluster_.now(), "Raft" + of_group,
      fmt::format("{} in term {}; log up to {}, committed up to {}", raft::role_name(core.role()),
                  core.term(), core.log().last().index, core.commit()));
}

void Recorder::sent(const Transmission& transmission) {
  const auto& hosts = cluster_.world().hosts();  // host ids count from 1
  for (const DescribedMessage& message : words_.describe(transmission))
    recording_.add_message(
        hosts[transmission.from_host - 1]->name(), hosts[transmission.to_host - 1]->name(),
        {cluster_.now(), transmission.blocked ? kNever : transmission.arrives}, message.text());
}

void Recorder::sampling_loop() {
  sample_redundancy();
  cluster_.world().look_at(cluster_.now() + kLookAtDataEvery, [this] { sampling_loop(); });
}

// A shard counts as available while its file is on the disk of a running server.
void Recorder::sample_redundancy() {
  log_.follow();
  std::vector<const DurableDisk*> disks;
  disks.reserve(disks_.size());
  for (const auto& disk : disks_) disks.push_back(disk.get());
  const metadata::StateMachine& state = log_.state();
  std::map<std::string, uint64_t> shards;
  Recording::Margin margin{.at = cluster_.now(), .least = {}};
  for (const auto& [block, holding] : scan_stored_shards(state, disks)) {
    int running = 0;
    for (const NodeId holder : holding.holders) {
      const placement::Node* node = state.cluster_map().find(holder);
      const Host* host = node != nullptr ? cluster_.find(node->name) : nullptr;
      if (host != nullptr) ++shards[host->name()];
      running += host != nullptr && host->up() ? 1 : 0;
    }
    const int left = running - static_cast<int>(holding.needed);
    margin.least = std::min(margin.least.value_or(left), left);
    margin.lacking += running < std::ssize(holding.holders) ? 1 : 0;
  }
  recording_.set_margin(margin);
  for (const Host* host : cluster_.chunk()) {
    recording_.set_state(host->name(), margin.at, "Holds",
                         counted(shards[host->name()], "shard") + " of files");
    if (const placement::Node* node = state.cluster_map().find(host->name()))
      recording_.set_state(
          host->name(), margin.at, "In the cluster map",
          fmt::format("{}, as node {}", placement::state_name(node->state), node->id));
  }
}

void Recorder::note_repairs() {
  while (commands_seen_ < log_.commands().size()) {
    const CommittedCommand& committed = log_.commands()[commands_seen_++];
    const auto* repair = std::get_if<metadata::CommitRepair>(&committed.command.operation);
    if (repair == nullptr || !committed.response) continue;
    const Instant at = log_.committed_at(committed.position);
    for (const metadata::RebuiltShard& shard : repair->shards)
      if (const placement::Node* node = log_.state().cluster_map().find(shard.node))
        recording_.end(
            recording_.begin(node->name, Recording::Kind::kRepair, at,
                             fmt::format("gets shard {} of block {}", shard.index, repair->block)),
            at);
  }
}

Recording& Recorder::finish() {
  sample_redundancy();
  note_repairs();
  recording_.ended = cluster_.now();
  return recording_;
}

}  // namespace dogfs::sim
