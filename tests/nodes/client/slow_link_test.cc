#include "core/env/run_concurrently.h"
#include "nodes/transport/links/hedge_budget.h"
#include "sim/mutants/mutation.h"

#include "tests/nodes/local_cluster.h"

#include "tests/doctest.h"

namespace dogfs::nodes::testing {
namespace {

struct LinkedTransfer {
  uint64_t rate = 0;
  Duration round_trip{};
  size_t files = 0;
  size_t file_bytes = 0;
};

LocalClusterOptions with_default_layout(const std::string& policy) {
  return {.policy = policy,
          .block_bytes = limits::kBlockBytesDefault,
          .cell_bytes = limits::kCellBytesDefault};
}

Task<> put_at_full_width(Client& client, size_t number, const std::string* bytes) {
  MemorySource source(*bytes);
  const auto put = co_await client.put(fmt::format("/{}", number), source, {});
  REQUIRE_MESSAGE(put.has_value(), put.error().message);
  CHECK_EQ(put->blocks_below_full_width, 0);
}

Task<> get_and_compare(Client& client, size_t number, const std::string* bytes) {
  MemorySink sink;
  const auto got = co_await client.get(fmt::format("/{}", number), sink, {});
  REQUIRE_MESSAGE(got.has_value(), got.error().message);
  CHECK((sink.bytes == *bytes));
}

TEST_CASE("files cross a narrow link at its rate, each byte once") {
  for (const LinkedTransfer& transfer : {LinkedTransfer{250'000, 500ms, 1, 12 * limits::kMiB},
                                         LinkedTransfer{250'000, 40ms, 12, 2 * limits::kMiB},
                                         LinkedTransfer{12'500'000, 20ms, 10, 4 * limits::kMiB}}) {
    CAPTURE(transfer.files);
    const std::string bytes = pattern(transfer.file_bytes, 1);
    LocalCluster cluster(with_default_layout("rs-4-2"));
    sim::Fabric& fabric = cluster.world.fabric();
    fabric.set_link(cluster.client_host, {.up_bytes_per_second = transfer.rate,
                                          .down_bytes_per_second = transfer.rate,
                                          .latency = transfer.round_trip / 2,
                                          .queue = std::max<Duration>(100ms, transfer.round_trip)});
    // Disables page cache misses, since pages that are evicted during a reply would be sent twice.
    for (int server = 1; server <= 6; ++server)
      cluster.chunk(server).disk_model().set_cache_misses(0);
    const auto move_all = [&](auto move_one, uint64_t payload) {
      return cluster.run(
          [&](Env& env, Client& client) {
            return run_concurrently(env, transfer.files, transfer.files,
                                    [&](size_t i) { return move_one(client, i, &bytes); });
          },
          1ms * static_cast<int64_t>(1250 * payload / transfer.rate) + 20 * transfer.round_trip);
    };
    const uint64_t payload = transfer.files * transfer.file_bytes;
    REQUIRE(move_all(put_at_full_width, payload * 3 / 2));
    REQUIRE(move_all(get_and_compare, payload));
    uint64_t sent = 0;
    uint64_t received = 0;
    for (int server = 1; server <= 6; ++server) {
      sent += fabric.traffic(cluster.client_host, cluster.chunk(server)).bytes_sent;
      received += fabric.traffic(cluster.chunk(server), cluster.client_host).bytes_sent;
    }
    CHECK_LT(sent, payload * 153 / 100);
    CHECK_LT(received, payload * 102 / 100);
  }
}

TEST_CASE("a reader whose link narrows probes the other replicas before it hedges") {
  constexpr size_t kReadFiles = 6;
  constexpr size_t kMoments = 10;
  const std::string bytes = pattern(1200 * limits::kKiB, 1);
  uint64_t received = 0;
  for (size_t moment = 0; moment < kMoments; ++moment) {
    LocalClusterOptions options = with_default_layout("rep-3");
    options.chunks = 3;
    LocalCluster cluster(options);
    const auto move_all = [&](auto move_one) {
      cluster.start([&, move_one](Env& env, Client& client) {
        return run_concurrently(env, kReadFiles, kReadFiles,
                                [&, move_one](size_t i) { return move_one(client, i, &bytes); });
      });
    };
    move_all(put_at_full_width);
    REQUIRE(cluster.finish(10s));
    sim::Fabric& fabric = cluster.world.fabric();
    sim::HostLink link{.down_bytes_per_second = 12'500'000, .latency = 10ms, .queue = 45ms};
    fabric.set_link(cluster.client_host, link);
    move_all(get_and_compare);
    cluster.world.run_for(450ms + (30ms * moment));
    link.down_bytes_per_second = 250'000;
    fabric.set_link(cluster.client_host, link);
    REQUIRE(cluster.finish(90s));
    for (int server = 1; server <= 3; ++server)
      received += fabric.traffic(cluster.chunk(server), cluster.client_host).bytes_sent;
  }
  CHECK_LT(received, kMoments * kReadFiles * bytes.size() * 110 / 100);
}

TEST_CASE("a slow read turns to another replica when its server dies long after the read began") {
  const std::string bytes = pattern(2 * limits::kMiB, 1);
  LocalCluster cluster(with_default_layout("rep-3"));
  REQUIRE(cluster.run([&](Env&, Client& client) { return put_at_full_width(client, 0, &bytes); }));
  sim::Fabric& fabric = cluster.world.fabric();
  fabric.set_link(cluster.client_host, {.down_bytes_per_second = 100'000});
  cluster.start([&](Env&, Client& client) { return get_and_compare(client, 0, &bytes); });
  cluster.world.run_for(15s);
  int sources = 0;
  for (int server = 1; server <= 6; ++server) {
    if (fabric.traffic(cluster.chunk(server), cluster.client_host).bytes_sent < 100'000) continue;
    cluster.chunk(server).power_off();
    ++sources;
  }
  CHECK_EQ(sources, 1);
  CHECK(cluster.finish(35s));
}

TEST_CASE("a distant reader fetches no parity while its link stalls all shards") {
  const std::string bytes = pattern(limits::kMiB, 1);
  LocalCluster cluster(with_default_layout("rs-4-2"));
  sim::Fabric& fabric = cluster.world.fabric();
  fabric.set_link(cluster.client_host, {.down_bytes_per_second = 250'000, .latency = 20ms});
  bool stalled = false;
  cluster.start([&](Env&, Client& client) -> Task<> {
    co_await put_at_full_width(client, 0, &bytes);
    for (int server = 1; server <= 6; ++server) {
      cluster.chunk(server).disk_model().set_cache_misses(0);
      fabric.clog(cluster.chunk(server), cluster.client_host, 2500ms);
    }
    stalled = true;
    co_await get_and_compare(client, 0, &bytes);
  });
  for (int step = 0; step < 600 && !stalled; ++step) cluster.world.run_for(100ms);
  cluster.world.run_for(1s);
  fabric.heal();
  REQUIRE(cluster.finish(30s));
  int sources = 0;
  for (int server = 1; server <= 6; ++server)
    if (fabric.traffic(cluster.chunk(server), cluster.client_host).bytes_sent > 10'000) ++sources;
  CHECK_EQ(sources, 4);
}

TEST_CASE("an upload goes on after a reconnect, although one frame outlasts the server's limit") {
  const std::string bytes = pattern(limits::kMiB, 1);
  LocalCluster cluster({.chunks = 1, .policy = "rep-1", .cell_bytes = limits::kCellBytesMax});
  sim::Fabric& fabric = cluster.world.fabric();
  fabric.set_link(cluster.client_host, {.up_bytes_per_second = 20'000});
  const auto arrived = [&] {
    return fabric.traffic(cluster.client_host, cluster.chunk(1)).bytes_arrived;
  };
  cluster.start([&](Env&, Client& client) { return put_at_full_width(client, 0, &bytes); });
  cluster.world.run_for(10s);
  const uint64_t before = arrived();
  REQUIRE_GT(before, 50'000);
  Random random(1);
  for (int reset = 0; reset < 100 && fabric.reset_one(random);) ++reset;
  REQUIRE(cluster.finish(200s));
  CHECK_GT(arrived() - before, bytes.size());
  CHECK_LT(arrived() - before, bytes.size() * 3 / 2);
}

// The time of a transfer of 4 MiB, whose client reaches two of the six servers of its block at
// 200 kbit/s, or not at all. A get loses the servers of two data shards.
Duration time_beside_bad_site(bool puts, bool dead, uint64_t client_rate) {
  const std::string bytes = pattern(4 * limits::kMiB, 1);
  LocalCluster cluster(with_default_layout("rs-4-2"));
  REQUIRE(cluster.run([&](Env&, Client& client) { return put_at_full_width(client, 0, &bytes); }));
  sim::Fabric& fabric = cluster.world.fabric();
  fabric.set_link(cluster.client_host, {client_rate, client_rate, 2ms});
  const sim::LinkImpairment site{.bottlenecks = {std::make_shared<sim::Bottleneck>(25'000, 300ms)}};
  const auto shards = cluster.metadata.machine.locate("/0", {}).value().blocks.at(0).shards;
  for (const metadata::LocatedShard& shard : shards) {
    if (shard.index >= 2) continue;
    const sim::Host* from = &cluster.chunk(std::stoi(shard.name.substr(shard.name.find('-') + 1)));
    const sim::Host* to = &cluster.client_host;
    if (puts) std::swap(from, to);
    dead ? fabric.block(*from, *to) : fabric.set_trouble(*from, *to, site);
  }
  Duration took{};
  REQUIRE(cluster.run([&](Env& env, Client& client) -> Task<> {
    const Instant begun = env.now();
    MemorySource source(bytes);
    if (puts)
      REQUIRE((co_await client.put("/1", source, {})).has_value());
    else
      co_await get_and_compare(client, 0, &bytes);
    took = env.now() - begun;
  }));
  return took;
}

TEST_CASE("a slow site costs a get or a put at most three times as much as a dead site") {
  for (const bool puts : {false, true})
    for (const uint64_t client_rate : {750'000, 125'000'000}) {
      CAPTURE(puts);
      CAPTURE(client_rate);
      CHECK_LE(to_ms(time_beside_bad_site(puts, false, client_rate)),
               3 * to_ms(time_beside_bad_site(puts, true, client_rate)));
    }
}

// The client reaches the first `victims` servers at `rate`; with 0, not at all.
void impair_servers(LocalCluster& cluster, int victims, uint64_t rate) {
  sim::Fabric& fabric = cluster.world.fabric();
  const auto impair = [&](const sim::Host& from, const sim::Host& to) {
    if (rate == 0) return fabric.block(from, to);
    fabric.set_trouble(from, to, {.bottlenecks = {std::make_shared<sim::Bottleneck>(rate, 300ms)}});
  };
  for (int server = 1; server <= victims; ++server) {
    impair(cluster.client_host, cluster.chunk(server));
    impair(cluster.chunk(server), cluster.client_host);
  }
}

int64_t ms_to_run(LocalCluster& cluster, LocalCluster::Script script) {
  const Instant begun = cluster.world.now();
  REQUIRE(cluster.run(std::move(script), 120s));
  return to_ms(cluster.world.now() - begun);
}

int64_t ms_of_small_gets(size_t at_once, int victims, uint64_t rate) {
  constexpr size_t kSmallFiles = 80;
  const std::string bytes = pattern(100 * limits::kKiB, 1);
  LocalCluster cluster(with_default_layout("rs-4-2"));
  const auto move_all = [&](auto move_one) {
    return ms_to_run(cluster, [&](Env& env, Client& client) {
      return run_concurrently(env, at_once, kSmallFiles,
                              [&](size_t i) { return move_one(client, i, &bytes); });
    });
  };
  move_all(put_at_full_width);
  cluster.world.fabric().set_link(cluster.client_host, {12'500'000, 12'500'000, 1ms});
  impair_servers(cluster, victims, rate);
  return move_all(get_and_compare);
}

TEST_CASE("slow servers cost gets of small files at most three times as much as dead servers") {
  for (const size_t at_once : {1U, 16U})
    for (const int victims : {1, 2}) {
      const int64_t when_dead = ms_of_small_gets(at_once, victims, 0);
      for (const uint64_t rate : {6'000U, 25'000U, 160'000U}) {
        CAPTURE(at_once);
        CAPTURE(victims);
        CAPTURE(rate);
        CHECK_LE(ms_of_small_gets(at_once, victims, rate), 3 * when_dead);
      }
    }
}

// The leader knows two of six servers as slow. So one gets a shard, and the other is its spare.
int64_t ms_of_put_beside_marked_servers(uint64_t rate) {
  const std::string bytes = pattern(4 * limits::kMiB, 1);
  LocalCluster cluster(with_default_layout("rs-4-2"));
  const placement::ClusterMap map = cluster.metadata.machine.cluster_map();
  for (const auto& [id, node] : map.nodes())
    if (node.name == "chunk-1" || node.name == "chunk-2")
      REQUIRE(cluster.metadata.apply(metadata::SetNodeState{
          .node = id, .state = placement::NodeState::kLive, .slow = placement::Slowness::kLinks}));
  cluster.world.fabric().set_link(cluster.client_host, {2'500'000, 2'500'000, 1ms});
  impair_servers(cluster, 2, rate);
  return ms_to_run(cluster, [&](Env&, Client& client) -> Task<> {
    MemorySource source(bytes);
    REQUIRE((co_await client.put("/0", source, {})).has_value());
  });
}

TEST_CASE("a put leaves a slow spare server for stand-ins") {
  const int64_t when_dead = ms_of_put_beside_marked_servers(0);
  for (const uint64_t rate : {6'000U, 25'000U, 60'000U}) {
    CAPTURE(rate);
    CHECK_LE(ms_of_put_beside_marked_servers(rate), 3 * when_dead);
  }
}

// The time from a change of the client's address to the end of its second put, which began `ahead`
// of that change.
int64_t ms_of_put_at_new_address(Duration ahead) {
  const std::string bytes = pattern(4 * limits::kMiB, 1);
  LocalCluster cluster(with_default_layout("rs-4-2"));
  cluster.world.fabric().set_link(cluster.client_host, {12'500'000, 12'500'000, 1ms});
  bool is_connected = false;
  cluster.start([&](Env& env, Client& client) -> Task<> {
    co_await put_at_full_width(client, 0, &bytes);
    is_connected = true;
    co_await env.sleep(10ms);
    MemorySource source(bytes);
    REQUIRE((co_await client.put("/1", source, {})).has_value());
    co_await get_and_compare(client, 1, &bytes);
  });
  while (!is_connected) cluster.world.run_for(1ms);
  cluster.world.run_for(ahead);
  cluster.world.fabric().change_address(cluster.client_host);
  const Instant changed = cluster.world.now();
  REQUIRE(cluster.finish(60s));
  return to_ms(cluster.world.now() - changed);
}

TEST_CASE("a put goes on at its client's new address before the old connections count as dead") {
  for (const Duration ahead : {0ms, 100ms, 300ms}) {
    CAPTURE(to_ms(ahead));
    CHECK_LT(ms_of_put_at_new_address(ahead), 7000);
  }
}

#ifdef DOGFS_MUTANTS
TEST_CASE("the times of small transfers find their mutants") {
  mutation::plant("M8670");
  CHECK_GT(ms_of_small_gets(16, 1, 25'000), 3 * ms_of_small_gets(16, 1, 0));
  mutation::plant("M8671");
  CHECK_GT(ms_of_small_gets(1, 1, 160'000), 3 * ms_of_small_gets(1, 1, 0));
  mutation::plant("M8672");
  CHECK_GT(ms_of_put_beside_marked_servers(25'000), 3 * ms_of_put_beside_marked_servers(0));
  mutation::plant("M8673");
  CHECK_GE(ms_of_put_at_new_address(100ms), 7000);
  mutation::plant("");
}
#endif

TEST_CASE("hedges that never win add a fortieth to the bytes that are read") {
  HedgeBudget budget;
  int hedges = 0;
  for (int read = 0; read < 4000; ++read) {
    budget.earn(40'000);
    hedges += budget.spend(40'000, false) ? 1 : 0;
  }
  CHECK_EQ(hedges, 100);
  CHECK(budget.spend(40'000, true));
}

}  // namespace
}  // namespace dogfs::nodes::testing
