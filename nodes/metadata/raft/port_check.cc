#include "nodes/metadata/raft/port_check.h"

#include "core/env/nursery.h"
#include "core/rpc/echo.h"
#include "core/rpc/overload.h"
#include "core/rpc/waits.h"

namespace dogfs::nodes {
namespace {

constexpr int kStuckEchoes = 2;

bool is_unanswered_echo(const Result<rpc::Reply>& reply) {
  return !reply && !rpc::is_overload(reply.error()) &&
         (reply.error().is(Code::kUnknown) || reply.error().is(Code::kUnavailable));
}

}  // namespace

Task<std::set<NodeId>> PortCheck::blocked_among(std::set<NodeId> peers) {
  std::set<NodeId> blocked;
  co_await nursery(env_, [&](Nursery& children) {
    for (const NodeId peer : peers) children.spawn(probe(peer, blocked));
    return children.join();
  });
  co_return blocked;
}

// Times a small request on Raft's connection first, to learn the queueing delay that an echo faces.
Task<> PortCheck::probe(NodeId peer, std::set<NodeId>& blocked) {
  const Address address = raft_.peers().address(peer);
  if (address.host.empty()) co_return;
  for (int stuck = 0;; ++stuck) {
    const Instant sent = env_.now();
    const auto small =
        co_await raft_.client().call(address, rpc::Method::kEcho, Buffer(), waits::kAnswer);
    if (is_unanswered_echo(small)) co_return;
    if (stuck == kStuckEchoes) break;
    const Duration limit = waits::kAnswer + 2 * waits::kRoundTrips * (env_.now() - sent);
    const Instant due = env_.now() + limit;
    const auto large =
        co_await echoes_.call(address, rpc::Method::kEcho, Buffer(), limit, rpc::echo_padding());
    if (!is_unanswered_echo(large) || echoes_.refusal(address)) co_return;
    co_await env_.sleep_until(due);  // one broken connection must not count twice
  }
  blocked.insert(peer);
}

}  // namespace dogfs::nodes
