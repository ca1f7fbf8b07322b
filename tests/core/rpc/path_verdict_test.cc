#include "core/rpc/paths/path_verdict.h"

#include "core/rpc/echo.h"

#include "tests/core/rpc/nodes.h"

#include "tests/doctest.h"

namespace dogfs::rpc::testing {
namespace {

void impair_path(Nodes& nodes, const sim::LinkImpairment& trouble) {
  nodes.world.fabric().set_trouble(nodes.client_host, nodes.server_host, trouble);
  nodes.world.fabric().set_trouble(nodes.server_host, nodes.client_host, trouble);
}

void shape_clients_link(Nodes& nodes, uint64_t rate, Duration latency) {
  nodes.world.fabric().set_link(
      nodes.client_host,
      {.up_bytes_per_second = rate, .down_bytes_per_second = rate, .latency = latency});
}

Task<> fill_link(Env& env, Identity identity, Address to) {
  Client other(env, std::move(identity));
  const auto upload = [&]() -> Task<> {
    for (;;) std::ignore = co_await other.call(to, kEcho, {}, 60s, pattern(limits::kMiB, 1));
  };
  co_await nursery(env, [&](Nursery& children) {
    children.spawn(other.run());
    return upload();
  });
}

struct PathCase {
  std::string_view name;
  void (*prepare)(Nodes&) = [](Nodes&) {};
  PathVerdict::State state = PathVerdict::State::kOpen;
  std::string_view refusal;
  bool fills_link = false;
  bool serves_echo = true;
  StoreId store;
};

constexpr PathCase kPathCases[] = {
    {.name = "near"},
    {.name = "far", .prepare = [](Nodes& nodes) { shape_clients_link(nodes, 1 << 20, 400ms); }},
    {.name = "narrow", .prepare = [](Nodes& nodes) { shape_clients_link(nodes, 8000, 20ms); }},
    {.name = "full",
     .prepare = [](Nodes& nodes) { shape_clients_link(nodes, 100'000, 20ms); },
     .fills_link = true},
    {.name = "lossy",
     .prepare = [](Nodes& nodes) { impair_path(nodes, {.lost_per_million = 100'000}); }},
    {.name = "older server", .serves_echo = false},
    {.name = "paused",
     .prepare = [](Nodes& nodes) { nodes.server_host.process()->pause(); },
     .state = PathVerdict::State::kSilent},
    {.name = "killed",
     .prepare = [](Nodes& nodes) { nodes.server_host.crash(); },
     .state = PathVerdict::State::kSilent},
    {.name = "small MTU",
     .prepare = [](Nodes& nodes) { impair_path(nodes, {.packet_bytes_max = 1400}); },
     .state = PathVerdict::State::kDropsLarge},
    {.name = "another store", .refusal = "another server answers", .store = StoreId(4711)},
    {.name = "another cluster",
     .prepare = [](Nodes& nodes) { nodes.client_identity.cluster = ClusterId(4711); },
     .refusal = "this is cluster"},
};

PathVerdict verdict_in(const PathCase& row, uint64_t seed) {
  PathVerdict verdict;
  Nodes nodes(seed);
  nodes.server_identity.store = StoreId(1);
  nodes.serve([&](Env& env, Server& server) {
    echo_setup(0ms)(env, server);
    if (row.serves_echo) serve_echo(server);
  });
  nodes.world.run_for(1s);
  row.prepare(nodes);
  nodes.run_client([&](Env& env, Client& client) -> Task<> {
    co_await nursery(env, [&](Nursery& children) -> Task<> {
      if (row.fills_link) children.spawn(fill_link(env, client.identity(), nodes.address));
      co_await env.sleep(2s);
      verdict = co_await judge_path(env, client, {.to = nodes.address, .store = row.store});
    });
  });
  REQUIRE(nodes.finish(30s));
  return verdict;
}

TEST_CASE("only a path that drops large packets is judged so, and a refusal keeps its reason") {
  for (const PathCase& row : kPathCases)
    for (uint64_t seed = 1; seed <= 5; ++seed) {
      INFO(fmt::format("{}, seed {}", row.name, seed));
      const PathVerdict verdict = verdict_in(row, seed);
      CHECK(verdict.state == row.state);
      REQUIRE_EQ(verdict.refusal.has_value(), !row.refusal.empty());
      if (verdict.refusal)
        CHECK(verdict.refusal->message.contains(row.refusal));
      else
        CHECK_EQ(verdict.echoed, row.state == PathVerdict::State::kOpen && row.serves_echo);
    }
}

}  // namespace
}  // namespace dogfs::rpc::testing
