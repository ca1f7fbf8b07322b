#include "nodes/metadata/chunk_directions.h"

#include <algorithm>
#include <chrono>
#include <string_view>
#include <utility>

#include "core/base/digest.h"
#include "core/namespace/api/cluster_version.h"
#include "core/namespace/rules/cluster/trust_rows.h"
#include "core/proto/cluster.pb.h"
#include "core/proto/metadata.pb.h"
#include "core/trust/trust.h"
#include "nodes/metadata/group_replica.h"
#include "nodes/metadata/partition/group_directory.h"

namespace dogfs::nodes {
namespace {

constexpr Duration kSummaryHoldsFor = 1s;
constexpr Duration kPulseDelayMax = 500ms;  // a gatherer keeps a pulse until its next news

}  // namespace

bool chunk_servers_call_leaders(const MetadataGroup& root) {
  return root.state().tables().partitioned() &&
         root.state().settings().cluster_version >= metadata::kLocalGroupsVersion;
}

ChunkDirections::ChunkDirections(Env& env, const GroupOptions& options, GroupReplica& root,
                                 GroupDirectory& directory, const RaftPeers& peers)
    : env_(env),
      gather_pulses_from_(options.gather_pulses_from),
      root_(root),
      directory_(directory),
      peers_(peers) {}

bool ChunkDirections::in_force() const { return chunk_servers_call_leaders(root_.group); }

void ChunkDirections::refresh() {
  const bool trusted = root_.rollback.trusted();
  if (term_ != root_.group.term() || trusted_ != trusted) tenure_ = env_.random().next() | 1;
  term_ = root_.group.term();
  trusted_ = trusted;
  directory_.learn(root_.group.state().tables().group().slots);
  std::erase_if(servers_, [this](const auto& server) {
    return env_.now() - server.second.heard >
           root_.group.host().stretched(kSummaryHoldsFor, round_trips::kGroupCall);
  });
}

void ChunkDirections::call_for_heartbeats() { tenure_ = env_.random().next() | 1; }

void ChunkDirections::direct(const proto::HeartbeatRequest& request, proto::HeartbeatReply& reply) {
  refresh();
  reply.set_tenure(tenure_);
  if (proto::LeaderTable table = leaders(); table.digest() != request.leaders_digest())
    *reply.mutable_leaders() = std::move(table);
  for (const auto& [id, server] : servers_)
    if (std::ranges::binary_search(server.awaited, request.node()))
      reply.add_callers(server.address);
  reply.set_gatherer(gatherer_of(NodeId(request.node())));
  if (!reply.gatherer().empty()) root_.liveness.allow_for(kPulseDelayMax);
}

void ChunkDirections::answer_news(const proto::GroupNews& news, proto::GroupNews& answer) {
  if (!in_force() || !news.has_chunks()) return;
  take(news.chunks());
  refresh();
  proto::ChunkServerBriefing& briefing = *answer.mutable_briefing();
  briefing.set_tenure(tenure_);
  briefing.set_trusted(trusted_);
  if (const auto mark = root_.chunk_work.vouched_mark()) *briefing.mutable_applied() = *mark;
  briefing.set_trust_stamp(env_.trust()->stamp());
  briefing.set_trust_version(metadata::trust_version(root_.group.state().tables()));
  if (proto::LeaderTable table = leaders(); table.digest() != news.chunks().leaders_digest())
    *briefing.mutable_leaders() = std::move(table);
  for (const auto& [id, server] : servers_) {
    if (server.awaited.empty()) continue;
    proto::AwaitedServers& row = *briefing.add_awaited();
    row.set_address(server.address);
    row.mutable_nodes()->Add(server.awaited.begin(), server.awaited.end());
  }
}

void ChunkDirections::take(const proto::ChunkServerSummary& summary) {
  const NodeId sender(summary.sender());
  if (std::string address = address_of(sender); !address.empty())
    servers_[sender] = {.heard = env_.now(),
                        .address = std::move(address),
                        .awaited = {summary.awaited().begin(), summary.awaited().end()}};
  for (const proto::ChunkServerNews& pulse : summary.pulses()) {
    const NodeId node(pulse.node());
    const Duration ago = std::chrono::milliseconds(pulse.silent_ms());
    if (ago >= root_.liveness.silence(node)) continue;
    root_.liveness.heard(node, ago);
    if (pulse.serves_clients()) root_.repair.serves_clients(node);
  }
}

std::string ChunkDirections::address_of(NodeId server) const {
  const Address address = peers_.address(server);
  return address.host.empty() ? std::string() : address.to_string();
}

proto::LeaderTable ChunkDirections::leaders() const {
  proto::LeaderTable table;
  Digest digest;
  for (const GroupId group : directory_.groups()) {
    proto::GroupLeader& row = *table.add_groups();
    row.set_group(group.value);
    if (group == kRootGroup)
      row.set_address(address_of(root_.group.host().core().self().node));
    else if (directory_.available(group))
      row.set_address(address_of(NodeId(directory_.last_status(group).leader())));
    digest.add(uint64_t{group.value}).add(std::string_view(row.address()));
  }
  table.set_digest(digest.value());
  return table;
}

// This server has the heartbeats with news to answer, so it gathers no pulses.
std::string ChunkDirections::gatherer_of(NodeId node) const {
  const placement::ClusterMap& map = root_.group.state().cluster_map();
  if (!trusted_ || map.registered(placement::NodeKind::kChunk) < gather_pulses_from_) return "";
  std::vector<const Server*> others;
  for (const auto& [id, server] : servers_)
    if (id != root_.group.host().core().self().node) others.push_back(&server);
  return others.empty() ? "" : others[node.value % others.size()]->address;
}

}  // namespace dogfs::nodes
