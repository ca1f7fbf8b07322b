#include "nodes/chunk/latency/link_probes.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "core/base/buffer.h"
#include "core/env/deadline.h"
#include "core/env/nursery.h"
#include "core/placement/outliers.h"
#include "core/rpc/client.h"
#include "core/rpc/echo.h"
#include "core/rpc/paths/path_verdict.h"
#include "core/rpc/server.h"
#include "core/rpc/waits.h"

namespace dogfs::nodes {
namespace {

constexpr Duration kLongHeartbeat = placement::Outliers::kMargin / 2;
constexpr size_t kPingedPeers = 4;
constexpr Duration kPingLimit = waits::kAnswer;
constexpr Duration kPingsApart = 750ms;
constexpr Duration kPingHoldsFor = 3s;

// The few usual peers may all be at other sites. Until a near server is known, the others are tried
// in turn.
std::optional<Address> near_peer(const rpc::Client& rpc, const placement::ClusterMap& map,
                                 NodeId self, size_t turn) {
  std::vector<Address> untried;
  for (const auto& [id, node] : map.nodes()) {
    if (node.kind != placement::NodeKind::kChunk || id == self ||
        node.state != placement::NodeState::kLive)
      continue;
    auto address = Address::parse(node.address);
    if (!address) continue;
    if (!rpc.is_connected(*address))
      untried.push_back(*std::move(address));
    else if (rpc.estimate(*address).round_trip < kLongHeartbeat)
      return *std::move(address);
  }
  if (untried.empty()) return std::nullopt;
  return untried[turn % untried.size()];
}

}  // namespace

void LinkProbes::register_with(rpc::Server& server) {
  rpc::serve_echo(server);
  server.handle_directly(
      rpc::Method::kChunkPing,
      [](const rpc::Call& call, rpc::Responder respond) { respond(rpc::Reply{{}, call.bulk}); });
}

void LinkProbes::record_heartbeat_latency(Duration time) {
  heartbeat_ = time;
  if (time >= kLongHeartbeat) wanted_.set();
}

std::optional<Duration> LinkProbes::round_trip() const {
  if (looks_up_peers_) return std::nullopt;
  if (!quickest_peer_ || env_.now() - peer_answered_ > kPingHoldsFor) return heartbeat_;
  return std::min(heartbeat_, quickest_peer_);
}

Task<> LinkProbes::run() {
  for (;;) {
    co_await wanted_.wait();
    wanted_.reset();
    answered_.reset();
    co_await nursery(env_, [this](Nursery& children) { return ping_peers(children); });
    co_await env_.sleep(kPingsApart);
  }
}

// Peers are spread over all ids, as neighbours may share a rack. Each server starts after its own
// id.
std::vector<Address> LinkProbes::peers() const {
  std::vector<const placement::Node*> sound;
  size_t first = 0;
  for (const auto& [id, node] : map_.nodes()) {
    const bool serves =
        node.state == placement::NodeState::kLive || node.state == placement::NodeState::kDraining;
    if (node.kind != placement::NodeKind::kChunk || id == self_ || !serves ||
        node.slow == placement::Slowness::kLinks)
      continue;
    sound.push_back(&node);
    if (id < self_) first = sound.size();
  }
  std::vector<Address> chosen;
  const size_t count = std::min(kPingedPeers, sound.size());
  for (size_t i = 0; i < count; ++i) {
    const placement::Node& node = *sound[(first + i * sound.size() / count) % sound.size()];
    if (auto address = Address::parse(node.address)) chosen.push_back(*std::move(address));
  }
  return chosen;
}

Task<std::vector<NodeId>> LinkProbes::find_unreached_peers() {
  std::vector<NodeId> unreached;
  const std::vector<Address> chosen = peers();
  co_await nursery(env_, [&](Nursery& children) {
    for (const auto& [id, node] : map_.nodes())
      if (const auto address = Address::parse(node.address);
          address && node.state != placement::NodeState::kGone &&
          std::ranges::count(chosen, *address) > 0)
        children.spawn(probe_path(id, *address, unreached));
    return children.join();
  });
  co_return unreached;
}

Task<> LinkProbes::probe_path(NodeId peer, Address address, std::vector<NodeId>& unreached) {
  // A slow name server says nothing about the path.
  if (!env_.network().knows(address.host) &&
      !co_await within(env_, kPingLimit, env_.network().resolve(address.host)))
    co_return;
  const Duration far = rpc_.wait(address, {});
  const auto verdict = co_await rpc::judge_path(env_, rpc_, {.to = std::move(address), .far = far});
  if (verdict.state != rpc::PathVerdict::State::kOpen) unreached.push_back(peer);
}

// Pings several peers at once, and stops at the first answer.
Task<> LinkProbes::ping_peers(Nursery& children) {
  std::vector<Address> chosen = peers();
  const auto turn = static_cast<size_t>((env_.now() - Instant()) / kPingsApart);
  const auto near = near_peer(rpc_, map_, self_, turn);
  if (near && std::ranges::count(chosen, *near) == 0) chosen.push_back(*near);
  for (const Address& peer : chosen) children.spawn(ping(peer));
  const auto is_known = [this](const Address& peer) { return env_.network().knows(peer.host); };
  // A slow name server says nothing about the links.
  looks_up_peers_ = !chosen.empty() && std::ranges::none_of(chosen, is_known);
  co_await answered_.wait_for(kPingLimit);
  looks_up_peers_ = false;
}

Task<> LinkProbes::ping(Address peer) {
  if (!env_.network().knows(peer.host) && !co_await env_.network().resolve(peer.host)) co_return;
  const Instant begun = env_.now();
  const auto reply =
      co_await rpc_.call(std::move(peer), rpc::Method::kChunkPing, Buffer(), kPingLimit);
  // kUnsupported, from an older build without pings, still measures a round trip.
  if ((!reply && !reply.error().is(Code::kUnsupported)) || answered_.is_set()) co_return;
  peer_answered_ = env_.now();
  quickest_peer_ = peer_answered_ - begun;
  answered_.set();
}

}  // namespace dogfs::nodes
