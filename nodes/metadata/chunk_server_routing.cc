#include "nodes/metadata/chunk_server_routing.h"

#include <algorithm>
#include <chrono>
#include <string_view>
#include <utility>

#include "core/base/digest.h"
#include "core/namespace/api/cluster_version.h"
#include "core/namespace/rules/cluster/trust_rows.h"
#include "core/proto/group_news.h"
#include "core/trust/trust.h"
#include "nodes/metadata/group_replica.h"
#include "nodes/metadata/partition/group_directory.h"

namespace dogfs::nodes {
namespace {

constexpr Duration kSummaryHoldsFor = 1s;
constexpr Duration kPulseDelayMax = 500ms;  // a relayed keep-alive waits for the next status report

}  // namespace

bool chunk_servers_call_leaders(const MetadataGroup& root) {
  return root.state().tables().local().partitioned() &&
         root.state().settings().cluster_version >= metadata::kLocalGroupsVersion;
}

ChunkServerRouting::ChunkServerRouting(Env& env, const GroupOptions& options, GroupReplica& root,
                                       GroupDirectory& directory, const RaftPeers& peers)
    : env_(env),
      gather_pulses_from_(options.gather_pulses_from),
      root_(root),
      directory_(directory),
      peers_(peers) {}

bool ChunkServerRouting::in_force() const { return chunk_servers_call_leaders(root_.group); }

void ChunkServerRouting::refresh() {
  const bool trusted = root_.rollback.trusted();
  if (term_ != root_.group.term() || trusted_ != trusted) fencing_token_ = env_.random().next() | 1;
  term_ = root_.group.term();
  trusted_ = trusted;
  directory_.learn(root_.group.state().tables().local().slots());
  std::erase_if(servers_, [this](const auto& server) {
    return env_.now() - server.second.heard >
           root_.group.host().stretched(kSummaryHoldsFor, round_trips::kGroupCall);
  });
}

void ChunkServerRouting::call_for_heartbeats() { fencing_token_ = env_.random().next() | 1; }

void ChunkServerRouting::direct(const proto::HeartbeatRequest& request,
                                proto::HeartbeatReply& reply) {
  refresh();
  reply.tenure = fencing_token_;
  if (proto::LeaderTable table = leaders(); table.digest != request.leaders_digest)
    reply.leaders = std::move(table);
  for (const auto& [id, server] : servers_)
    if (std::ranges::binary_search(server.awaited, request.node))
      reply.callers.push_back(server.address);
  reply.gatherer = gatherer_of(request.node);
  if (!reply.gatherer.empty()) root_.liveness.allow_for(kPulseDelayMax);
}

void ChunkServerRouting::answer_status_report(const proto::GroupNews& news,
                                              proto::GroupNews& answer) {
  if (!in_force() || !news.chunks) return;
  take(*news.chunks);
  refresh();
  proto::ChunkServerBriefing& briefing = answer.briefing.emplace();
  briefing.tenure = fencing_token_;
  briefing.trusted = trusted_;
  briefing.applied = root_.chunk_work.confirmed_log_mark();
  briefing.trust_stamp = env_.trust()->stamp();
  briefing.trust_version = metadata::trust_version(root_.group.state().tables());
  if (proto::LeaderTable table = leaders(); table.digest != news.chunks->leaders_digest)
    briefing.leaders = std::move(table);
  for (const auto& [id, server] : servers_)
    if (!server.awaited.empty()) briefing.awaited.push_back({server.address, server.awaited});
}

void ChunkServerRouting::take(const proto::ChunkServerSummary& summary) {
  const NodeId sender = summary.sender;
  if (std::string address = address_of(sender); !address.empty())
    servers_[sender] = {
        .heard = env_.now(), .address = std::move(address), .awaited = summary.awaited};
  for (const proto::ChunkServerNews& pulse : summary.pulses) {
    const NodeId node = pulse.node;
    const Duration ago = std::chrono::milliseconds(pulse.silent_ms);
    if (ago >= root_.liveness.silence(node)) continue;
    root_.liveness.heard(node, ago);
    if (pulse.serves_clients) root_.repair.serves_clients(node);
  }
}

std::string ChunkServerRouting::address_of(NodeId server) const {
  const Address address = peers_.address(server);
  return address.host.empty() ? std::string() : address.to_string();
}

proto::LeaderTable ChunkServerRouting::leaders() const {
  proto::LeaderTable table;
  Digest digest;
  for (const GroupId group : directory_.groups()) {
    proto::GroupLeader& row = table.groups.emplace_back();
    row.group = group;
    if (group == kRootGroup)
      row.address = address_of(root_.group.host().core().self().node);
    else if (directory_.available(group))
      row.address = address_of(directory_.last_status(group).leader);
    digest.add(uint64_t{group.value}).add(std::string_view(row.address));
  }
  table.digest = digest.value();
  return table;
}

// The root leader already answers all full heartbeats, so other servers collect the keep-alives.
std::string ChunkServerRouting::gatherer_of(NodeId node) const {
  const placement::ClusterMap& map = root_.group.state().cluster_map();
  if (!trusted_ || map.registered(placement::NodeKind::kChunk) < gather_pulses_from_) return "";
  std::vector<const Server*> others;
  for (const auto& [id, server] : servers_)
    if (id != root_.group.host().core().self().node) others.push_back(&server);
  return others.empty() ? "" : others[node.value % others.size()]->address;
}

}  // namespace dogfs::nodes
