#include "nodes/metadata/leader/slow_servers.h"

#include <cstddef>
#include <cstdint>

#include "core/namespace/api/cluster_version.h"
#include "core/proto/cluster_codec.h"
#include "core/proto/cluster_messages.h"

namespace dogfs::nodes {
namespace {

using placement::Outliers;
using placement::Slowness;

constexpr size_t kWitnessesMin = 5;
constexpr size_t kWitnessesMax = 16;
constexpr uint32_t kLooksForWitnesses = 4;  // checks with a suspect before heartbeats are requested
constexpr Duration kTransfersComparedFor = 3s;

}  // namespace

bool SlowServers::in_force() const {
  return in_term() && current().state().settings().cluster_version >= metadata::kSlowServersVersion;
}

Task<> SlowServers::turn(Term) {
  if (!in_force()) co_return;
  update_slow_marks();
  find_witnesses();
  co_await propose_marks();
}

void SlowServers::hear(const placement::Node& node, const proto::HeartbeatRequest& request) {
  if (!in_force()) return;
  Server& server = servers_[node.id];
  server.round_trip = proto::latency_of(request.round_trip_us);
  links_.hear({node.id}, {server.round_trip, node.slow == Slowness::kLinks}, env_.now());
  server.transfer = proto::latency_of(request.transfer_us);
  transfers_.hear({node.id}, {server.transfer, node.slow == Slowness::kLinks}, env_.now());
  if (request.called_late || transfers_.watched({node.id})) transfers_suspect_ = env_.now();
  server.disks.clear();
  for (const proto::DiskReport& disk : proto::disk_reports(request)) {
    const bool works = disk.failure.empty();
    const Outliers::Subject subject{node.id, static_cast<uint32_t>(server.disks.size())};
    server.disks.push_back({.rotational = disk.rotational,
                            .takes_shards = works && !disk.draining && disk.no_room.empty()});
    (disk.rotational ? hard_disks_ : solid_disks_)
        .hear(subject,
              {proto::latency_of(disk.latency_us), disk.slow || node.slow == Slowness::kDisks},
              env_.now());
  }
}

void SlowServers::update_slow_marks() {
  std::erase_if(servers_, [this](const auto& server) {
    const placement::Node* node = current().state().cluster_map().find(server.first);
    return node == nullptr || node->state == placement::NodeState::kGone;
  });
  // After all round trips have grown, a test on an older connection takes the growth for a queue.
  transfers_.set_usual_min(links_.median_peer_latency().value_or(Duration()));
  for (Outliers* peers : {&links_, &transfers_}) {
    peers->forget([this](Outliers::Subject subject) { return !servers_.contains(subject.server); });
    peers->update_verdicts(env_.now());
  }
  for (Outliers* peers : {&solid_disks_, &hard_disks_}) {
    peers->forget([&](Outliers::Subject subject) {
      const auto server = servers_.find(subject.server);
      return server == servers_.end() || subject.disk >= server->second.disks.size() ||
             &peers_of(server->second.disks[subject.disk]) != peers;
    });
    peers->update_verdicts(env_.now());
  }
}

// Stops requesting test transfers once no server stands out, as when all links are equally slow.
bool SlowServers::compares_transfers() const {
  return transfers_.needs_peer_reports() && transfers_suspect_ &&
         env_.now() - *transfers_suspect_ < kTransfersComparedFor;
}

// The first servers to send a heartbeat become the reference for a comparison. Where keep-alives
// replace most heartbeats, that can take long.
void SlowServers::find_witnesses() {
  if (!links_.needs_peer_reports() && !compares_transfers() && !solid_disks_.needs_peer_reports() &&
      !hard_disks_.needs_peer_reports()) {
    witnesses_.clear();
    looks_with_suspect_ = 0;
    return;
  }
  std::erase_if(witnesses_, [this](NodeId witness) {
    const placement::Node* node = current().state().cluster_map().find(witness);
    return node == nullptr || node->state != placement::NodeState::kLive;
  });
  if (++looks_with_suspect_ == kLooksForWitnesses && pulses_ && witnesses_.size() < kWitnessesMin)
    call_for_heartbeats_();
}

const Outliers& SlowServers::peers_of(const Disk& disk) const {
  return disk.rotational ? hard_disks_ : solid_disks_;
}

// A server that has a healthy disk for new shards avoids its slow disks by itself.
Slowness SlowServers::verdict(NodeId node, const Server& server) const {
  if (links_.slow({node}) || transfers_.slow({node})) return Slowness::kLinks;
  bool any_slow = false;
  for (uint32_t i = 0; i < server.disks.size(); ++i) {
    const bool slow = peers_of(server.disks[i]).slow({node, i});
    if (!slow && server.disks[i].takes_shards) return Slowness::kNone;
    any_slow |= slow;
  }
  return any_slow ? Slowness::kDisks : Slowness::kNone;
}

// Marks or unmarks one server as slow per call, so that each change uses the latest reports.
Task<> SlowServers::propose_marks() {
  for (const auto& [id, server] : servers_) {
    const placement::Node& node = *current().state().cluster_map().find(id);
    const Slowness slow = verdict(id, server);
    if (slow == node.slow) continue;
    if (slow == Slowness::kNone)
      env_.log().info("{} is no longer slow", node.name);
    else
      env_.log().warning("{} has slow {}", node.name, placement::slowness_name(slow));
    const metadata::SetNodeState mark{
        .node = id, .state = node.state, .seen = node.changed, .slow = slow};
    // A refusal means that the node or the leader changed meanwhile: the next check sees it.
    (void)co_await current().propose(mark);
    co_return;
  }
}

void SlowServers::answer(NodeId node, proto::HeartbeatReply& reply) {
  const auto server = servers_.find(node);
  if (!in_force() || server == servers_.end()) return;
  pulses_ |= !reply.gatherer.empty();
  bool measures = false;
  bool has_wanted_disk = false;
  for (uint32_t i = 0; i < server->second.disks.size(); ++i) {
    const Outliers& peers = peers_of(server->second.disks[i]);
    if (peers.slow({node, i})) reply.slow_disks.push_back(i);
    measures |= peers.watched({node, i});
    has_wanted_disk |= peers.needs_peer_reports();
  }
  if ((has_wanted_disk || links_.needs_peer_reports() || compares_transfers()) &&
      witnesses_.size() < kWitnessesMax)
    witnesses_.insert(node);
  const bool witness = witnesses_.contains(node);
  reply.probe_disks = measures || (witness && has_wanted_disk);
  const bool tests = transfers_.watched({node});
  reply.test_transfers = tests || (witness && compares_transfers());
  reply.transfers_suspect = tests && !transfers_.slow({node});
  if (measures || witness || tests || links_.watched({node})) reply.gatherer.clear();
}

void SlowServers::describe(proto::DiskReports& row) const {
  const auto server = servers_.find(row.node);
  if (server == servers_.end()) return;
  row.round_trip_us = proto::microseconds_of(server->second.round_trip);
  row.usual_round_trip_us = proto::microseconds_of(links_.median_peer_latency());
  if (transfers_.slow({server->first}) && !links_.slow({server->first})) {
    row.transfer_us = proto::microseconds_of(server->second.transfer);
    row.usual_transfer_us = proto::microseconds_of(transfers_.median_peer_latency());
  }
  for (proto::DiskReport& disk : row.disks)
    disk.usual_latency_us =
        proto::microseconds_of(peers_of({.rotational = disk.rotational}).median_peer_latency());
}

}  // namespace dogfs::nodes
