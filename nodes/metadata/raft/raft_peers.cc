#include "nodes/metadata/raft/raft_peers.h"

#include <algorithm>

#include "core/proto/raft.pb.h"
#include "core/proto/raft_codec.h"
#include "core/rpc/client.h"
#include "core/rpc/waits.h"

namespace dogfs::nodes {
namespace {
constexpr Duration kPieceLimit = waits::kOperation;
constexpr size_t kQueuesKept = 16;  // empty, for their memory
constexpr Duration kClaimProvedWithin = waits::kOperation;
constexpr Duration kMeasureLinksEvery = 100ms;
}  // namespace

void RaftPeers::send(std::span<const raft::Message> messages) {
  for (const auto& message : messages) unsent_[message.envelope.to.node].push_back(message);
  if (bundles_ == 0) flush();
}

void RaftPeers::flush() {
  for (auto& [node, queue] : unsent_) {
    if (queue.empty()) continue;
    auto frames = proto::encode_raft_frames(queue);
    overtake(node, queue);
    queue.clear();
    const Address& to = address(node);
    if (to.host.empty()) continue;
    for (auto& frame : frames) {
      client_.send(to, rpc::Method::kRaftMessages, std::move(frame));
      ++frames_sent_;
    }
  }
  if (unsent_.size() > kQueuesKept) unsent_.clear();
}

// Counts the entries among the messages, and copies the heartbeats that may wait behind entries.
void RaftPeers::overtake(NodeId node, std::span<const raft::Message> messages) {
  PeerTraffic& traffic = traffic_[node];
  const Instant now = env_.now();
  for (const raft::Message& message : messages) {
    const auto* append = std::get_if<raft::AppendRequest>(&message.body);
    if (append == nullptr || append->entries.empty()) continue;
    size_t bytes = 0;
    for (const raft::Entry& entry : append->entries) bytes += raft::entry_bytes(entry);
    traffic.sent(message.envelope.group, bytes, now);
  }
  if (!traffic.may_delay_heartbeats(now)) return;
  std::vector<raft::Message> copies;
  for (const raft::Message& message : messages) {
    auto copy = raft::overtaking_copy(message);
    if (copy && traffic.take_turn_to_overtake(message.envelope.group, now))
      copies.push_back(*std::move(copy));
  }
  if (copies.empty() || !client_.is_connected(address(node))) return;
  for (auto& frame : proto::encode_raft_frames(copies)) {
    overtaking_.send(address(node), rpc::Method::kRaftMessages, std::move(frame));
    ++frames_sent_;
  }
}

void RaftPeers::measure(const raft::Configuration& configuration) {
  const Instant now = env_.now();
  if (now < next_measurement_) return;
  next_measurement_ = now + kMeasureLinksEvery;
  ++measurements_;
  for (const raft::Member& member : configuration.members())
    if (member.node != client_.identity().node) traffic_.try_emplace(member.node);
  round_trip_ = {};
  for (auto& [node, traffic] : traffic_) {
    const Address& to = address(node);
    // A name may have led to another server. But a server that has left may have a successor at its
    // address, whose connection must stay.
    const auto there = client_.is_connected(to) ? client_.peer(to) : std::nullopt;
    const bool connected =
        there && (there->identity.node == node ||
                  (address(there->identity.node) != to && client_.expect(to, node)));
    traffic.measured(connected ? client_.estimate(to) : rpc::LinkEstimate(), now);
    round_trip_ = std::max(round_trip_, traffic.estimate().round_trip);
    // A handshake would take too long once the link is full, or loses packets.
    if (connected && overtaking_.expect(to, node)) overtaking_.prepare(to);
  }
}

raft::Links RaftPeers::links(const raft::Configuration& configuration, Duration tick) const {
  raft::Links links;
  for (const raft::Member& member : configuration.members())
    if (const auto found = traffic_.find(member.node); found != traffic_.end())
      links.emplace(member.node, found->second.link(tick));
  return links;
}

// A copy of a running server's directory must not draw that server's messages away.
void RaftPeers::note_claim(const raft::Member& member, Address claimed, bool vouched) {
  if (const Address& known = address(member.node); known != claimed && !known.host.empty()) {
    const auto there = client_.peer(known);
    if (client_.is_connected(known) && there && there->identity.node == member.node &&
        (there->identity.store == member.store || !vouched))
      return;
    env_.log().info("node {} has moved from {} to {}", member.node, known.to_string(),
                    claimed.to_string());
  }
  claims_[member.node] = {member.store, std::move(claimed), env_.now()};
}

void RaftPeers::trust_directory(const raft::Configuration& configuration) {
  trusts_directory_ = true;
  std::erase_if(claims_, [&](const auto& entry) {
    const auto& [node, claim] = entry;
    // The member may have moved again, and the directory then never agrees with this claim.
    const bool is_disproved =
        env_.now() >= claim.made + kClaimProvedWithin && !client_.is_connected(claim.address);
    return is_disproved ||
           (!configuration.contains({node, claim.store}) && !is_leaving({node, claim.store})) ||
           std::ranges::count(configuration.members(), node, &raft::Member::node) > 1 ||
           (directory_ && directory_(node) == claim.address.to_string());
  });
}

Task<Result<uint64_t>> RaftPeers::send_piece(Piece piece) {
  const Address to = address(piece.offer.envelope.to.node);
  if (to.host.empty())
    co_return fail(Code::kUnavailable, "node {} has no address", piece.offer.envelope.to.node);
  traffic_[piece.offer.envelope.to.node].sent(piece.offer.envelope.group, piece.bytes.size(),
                                              env_.now());
  const Buffer request = rpc::serialize(piece);
  CO_TRY(answer, co_await client_.call(to, rpc::Method::kRaftSnapshotPiece, request, kPieceLimit,
                                       std::move(piece.bytes)));
  proto::RaftSnapshotPieceReply reply;
  CO_TRY_VOID(rpc::parse(answer.message, reply));
  co_return reply.next_offset();
}

const Address& RaftPeers::address(NodeId node) const {
  static const Address kNowhere;
  if (const auto claim = claims_.find(node); claim != claims_.end()) return claim->second.address;
  const auto given = addresses_.find(node);
  if (given != addresses_.end() && !trusts_directory_) return given->second;
  const std::string_view text = directory_ ? directory_(node) : std::string_view();
  if (!text.empty()) {
    auto& [known, address] = parsed_[node];
    if (known != text) {
      known = text;
      address = Address::parse(text).value_or(kNowhere);
    }
    if (!address.host.empty()) return address;
  }
  return given == addresses_.end() ? kNowhere : given->second;
}

}  // namespace dogfs::nodes
