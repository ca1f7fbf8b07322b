#include "core/rpc/paths/path_verdict.h"

#include <algorithm>
#include <utility>

#include "core/env/nursery.h"
#include "core/rpc/client.h"
#include "core/rpc/echo.h"
#include "core/rpc/overload.h"
#include "core/rpc/waits.h"

namespace dogfs::rpc {
namespace {

using PathState = PathVerdict::State;

constexpr int kNewConnectionsStuck = 2;

// Sends one full-sized echo, and judges the path by that result alone.
Task<PathVerdict> judge_by_echo(Env& env, Client& client, PathQuestion question, Duration limit) {
  const Instant begun = env.now();
  const auto reply =
      co_await client.call(question.to, Method::kEcho, Buffer(), limit, echo_padding());
  if (!reply && !reply.error().is(Code::kUnsupported) && !reply.error().is(Code::kDenied) &&
      !is_overload(reply.error()))
    co_return PathVerdict{.state = env.now() - begun >= waits::kAnswer ? PathState::kDropsLarge
                                                                       : PathState::kSilent};
  PathVerdict verdict{.state = PathState::kOpen, .echoed = reply.has_value()};
  const std::optional<Peer> peer = client.peer(question.to);
  const StoreId store = peer ? peer->identity.store : StoreId();
  if (question.store && store && store != question.store)
    verdict.refusal = fail(Code::kPrecondition,
                           "another server answers at {}: it has the store {:016x}, not {:016x}",
                           question.to.to_string(), store.value, question.store.value)
                          .error();
  else if (!reply && reply.error().is(Code::kDenied))
    verdict.refusal = reply.error();
  co_return verdict;
}

Task<> keep_verdict(Task<PathVerdict> judging, PathVerdict& verdict) {
  verdict = co_await std::move(judging);
}

Task<PathVerdict> judge_on_new_connection(Env& env, Identity identity, PathQuestion question,
                                          Duration limit) {
  Client fresh(env, std::move(identity), {.connect_limit = limit});
  PathVerdict verdict;
  co_await nursery(env, [&](Nursery& children) {
    children.spawn(fresh.run());
    return keep_verdict(judge_by_echo(env, fresh, question, limit), verdict);
  });
  // A connection that merely broke is no refusal.
  const bool other_cluster = fresh.stats().endings[std::to_underlying(Reason::kWrongCluster)] > 0;
  if (const auto why = fresh.refusal(question.to);
      why && (other_cluster || fresh.distrusts(question.to)))
    verdict = {.state = PathState::kOpen, .refusal = Error{Code::kPrecondition, *why}};
  co_return verdict;
}

}  // namespace

// A single stuck echo may be due to a busy link or a paused server.
Task<PathVerdict> judge_path(Env& env, Client& kept, PathQuestion question) {
  const Duration first_limit = waits::kAnswer + question.far;
  PathVerdict verdict = co_await judge_by_echo(env, kept, question, first_limit);
  if (question.first_echo_ended) question.first_echo_ended();
  if (verdict.state == PathState::kOpen) co_return verdict;
  for (int stuck = 0;; ++stuck) {
    const auto small = co_await probe_with_hello(env, question.to, first_limit);
    if (!small) co_return PathVerdict();
    if (stuck == kNewConnectionsStuck) co_return verdict;
    const Duration limit = waits::kAnswer + ((stuck + 1) * std::max(question.far, 2 * small->took));
    verdict = co_await judge_on_new_connection(env, kept.identity(), question, limit);
    verdict.local = small->local;
    if (verdict.state != PathState::kDropsLarge) co_return verdict;
  }
}

}  // namespace dogfs::rpc
