

#include "nodes/chunk/repair_pace.h"

#include "sim/world/host.h"
#include "sim/world/world.h"

#include "tests/doctest.h"

namespace dogfs::nodes {
namespace {

// Returns the pause after a millisecond of repair, once clients have seen `latency` for a while.
Task<Duration> pause_at_latency(Env& env, ClientActivity& clients, RepairPace& pace,
                                Duration latency) {
  Duration pause{};
  for (int i = 0; i < 100; ++i) {
    const Instant begun = env.now();
    clients.called({.identity = {.node = NodeId(5)}});
    clients.called({});
    clients.served({}, begun - latency);
    co_await pace.yield_to_clients(1ms);
    pause = env.now() - begun;
  }
  co_return pause;
}

Task<> measure_pauses(Env& env, std::vector<Duration>& pauses) {
  ClientActivity clients(env);
  RepairPace pace(env, clients, 1);
  co_await env.sleep(1s);
  clients.served({}, env.now() - 1ms);  // sets the baseline latency, before any repair
  for (const Duration latency : {1ms, 5ms, 1ms})
    pauses.push_back(co_await pause_at_latency(env, clients, pace, latency));
}

TEST_CASE("repair slows down while clients wait longer than usual, and recovers") {
  std::vector<Duration> pauses;
  sim::World world(1);
  sim::Host& host = world.add_host("chunk", {});
  host.set_main([&](Env& env) { return measure_pauses(env, pauses); });
  host.boot();
  world.run();
  REQUIRE_EQ(pauses.size(), 3u);
  CHECK(pauses[1] > 2 * pauses[0]);
  CHECK(pauses[1] > 2 * pauses[2]);
}

}  // namespace

}  // namespace dogfs::nodes
