#include "nodes/transport/cluster_vote.h"

#include <algorithm>
#include <map>
#include <memory>

#include <fmt/ranges.h>

#include "core/env/deadline.h"
#include "core/rpc/connection.h"
#include "core/rpc/progress/peer_wait.h"
#include "core/rpc/waits.h"

namespace dogfs::nodes {
namespace {

struct OpenVote : ClusterVotes {
  explicit OpenVote(Env& env) : changed(env) {}

  size_t ended = 0;
  Event changed;
};

Task<Result<ClusterId>> cluster_in_hello(Env& env, Stream stream) {
  const rpc::Options options;
  rpc::Stats stats;
  rpc::Connection connection(env, std::move(stream), options, stats);
  const auto peer = co_await connection.greet({});
  if (!peer) co_return fail(Code::kUnavailable, "{}", peer.error().to_string());
  co_return peer->identity.cluster;
}

// The cluster id that the server names in the handshake. Each step has its own limit.
Task<Result<ClusterId>> cluster_at(Env& env, Address server, Duration limit) {
  CO_TRY_VOID(co_await within(env, waits::kNameLookUp, env.network().resolve(server.host)));
  CO_TRY(stream, co_await within(env, limit, env.network().connect(std::move(server))));
  co_return co_await within(env, limit, cluster_in_hello(env, std::move(stream)));
}

Task<> take_vote(Env& env, Address server, Duration limit, std::shared_ptr<OpenVote> votes) {
  const auto cluster = co_await cluster_at(env, server, limit);
  votes->silent = votes->silent || (!cluster && cluster.error().is(Code::kDeadline));
  if (cluster && *cluster) votes->by_cluster[*cluster].push_back(std::move(server));
  ++votes->ended;
  votes->changed.notify();
}

Task<> take_votes(Env& env, Nursery& children, std::vector<Address> servers, Duration limit,
                  std::shared_ptr<OpenVote> votes) {
  for (const auto& server : servers) children.spawn(take_vote(env, server, limit, votes));
  const Instant begun = env.now();
  Instant end = begun + waits::kNameLookUp + 2 * limit;
  bool first = true;
  while (votes->ended < servers.size() && 2 * votes->most() <= servers.size() && env.now() < end) {
    co_await votes->changed.wait_until(end);
    if (!votes->by_cluster.empty() && std::exchange(first, false))
      end = std::min(
          end, env.now() + ClusterVotes::extra_vote_wait(std::min(env.now() - begun, limit) / 2));
  }
  votes->silent = votes->silent || votes->ended < servers.size();
}

}  // namespace

Task<Result<ClusterId>> plurality_cluster_id(Env& env, std::vector<Address> servers,
                                             Duration limit) {
  const auto votes = std::make_shared<OpenVote>(env);
  co_await nursery(env, [&](Nursery& children) {
    return take_votes(env, children, std::move(servers), limit, votes);
  });
  co_return votes->winner(limit);
}

Duration ClusterVotes::extra_vote_wait(Duration round_trip) {
  return waits::kGlance + rpc::Wait{.round_trips = 2}.over(round_trip);
}

size_t ClusterVotes::most() const {
  size_t most = 0;
  for (const auto& [cluster, servers] : by_cluster) most = std::max(most, servers.size());
  return most;
}

Result<ClusterId> ClusterVotes::winner(Duration limit) const {
  const size_t most = this->most();
  if (most == 0 && silent)
    return fail(Code::kUnavailable, "no metadata server names its cluster within {} ms",
                to_ms(limit));
  std::vector<std::string> named;
  ClusterId chosen;
  for (const auto& [cluster, members] : by_cluster) {
    if (members.size() != most) continue;
    chosen = cluster;
    named.push_back(
        fmt::format("{} belongs to cluster {:016x}", members.front().to_string(), cluster.value));
  }
  if (named.size() < 2) return chosen;
  return fail(Code::kPrecondition,
              "these servers are of different clusters, and which one is meant cannot be told: "
              "{}. Give the addresses of one cluster only. If one was created by mistake, stop "
              "its server, mount its disk or else move its data directory away, and start it "
              "again",
              fmt::join(named, ", "));
}

}  // namespace dogfs::nodes
