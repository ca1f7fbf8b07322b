#include "nodes/transport/links/echo_probe.h"

#include <algorithm>

#include "core/env/nursery.h"
#include "core/env/run_concurrently.h"
#include "core/rpc/client.h"
#include "core/rpc/echo.h"
#include "core/rpc/waits.h"

namespace dogfs::nodes {
namespace {

constexpr size_t kEchoesPerServer = 3;

struct EchoProbe {
  Task<> run(Nursery& children) {
    for (Echoes& each : servers) children.spawn(ask(each));
    while (answered < servers.size() && env.now() < until) co_await changed.wait_until(until);
    for (Echoes& each : servers)
      if (!each.complete) end(each);
  }

  Task<> ask(Echoes& echoes) {
    size_t replies = 0;
    co_await run_concurrently(env, kEchoesPerServer, kEchoesPerServer,
                              [&](size_t) { return send(echoes, replies); });
    end(echoes);
    echoes.complete = replies == kEchoesPerServer;
    if (echoes.complete)
      until = std::min(until, env.now() + (env.now() - begun) + waits::kSpareServer);
    ++answered;
    changed.notify();
  }

  Task<> send(Echoes& echoes, size_t& replies) {
    const auto reply = co_await client.call(echoes.server, rpc::Method::kEcho, Buffer(),
                                            until - begun, rpc::echo_padding());
    if (!reply) co_return;
    ++replies;
    echoes.bytes += reply->bulk.size();
    link_bytes += reply->bulk.size();
  }

  void end(Echoes& echoes) const {
    echoes.begun = std::max(begun, client.estimate(echoes.server).connected);
    echoes.ended = env.now();
    echoes.link_bytes = link_bytes;
  }

  Env& env;
  rpc::Client& client;
  Instant until;
  const Instant begun = env.now();
  Event changed{env};
  std::vector<Echoes> servers;
  size_t answered = 0;
  uint64_t link_bytes = 0;
};

}  // namespace

Task<std::vector<Echoes>> probe_with_echoes(Env* env, rpc::Client* rpc,
                                            std::vector<metadata::PlacedShard> servers,
                                            Duration limit) {
  EchoProbe probe{.env = *env, .client = *rpc, .until = env->now() + limit};
  for (const metadata::PlacedShard& server : servers)
    if (const auto address = Address::parse(server.address))
      probe.servers.push_back({.server = *address, .node = server.node});
  co_await nursery(*env, [&](Nursery& children) { return probe.run(children); });
  co_return std::move(probe.servers);
}

}  // namespace dogfs::nodes
