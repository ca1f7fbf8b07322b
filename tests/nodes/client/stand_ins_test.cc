#include <optional>
#include <string>

#include "core/namespace/api/cluster_version.h"
#include "core/namespace/store/response_coding.h"
#include "core/placement/stand_in.h"
#include "nodes/client/client.h"

#include "tests/nodes/gated_source.h"
#include "tests/nodes/local_cluster.h"

#include "tests/doctest.h"

namespace dogfs::nodes::testing {
namespace {

// A put of /f whose source pauses after `gate` bytes, until finish().
struct InterruptedPut {
  InterruptedPut(const LocalClusterOptions& options, size_t size, size_t gate)
      : bytes(pattern(size, 1)), cluster(options) {
    cluster.start([this, gate](Env& env, Client& client) { return put(env, client, gate); });
    cluster.world.run_for(1s);
  }
  Task<> put(Env& env, Client& client, size_t gate) {
    GatedSource source(env, bytes, gate, open);
    stored = (co_await client.put("/f", source, {})).has_value();
  }
  Task<> get(Client& client) { (void)co_await client.get("/f", sink, {}); }
  bool finish(Duration limit) {
    open = true;
    REQUIRE(cluster.finish(limit));
    return stored;
  }
  bool reads_whole() {
    REQUIRE(cluster.run([this](Env&, Client& client) { return get(client); }));
    return sink.bytes == bytes;
  }
  uint64_t stand_ins() const { return cluster.metadata.machine.counters().stand_in_blocks; }

  const std::string bytes;
  MemorySink sink;
  bool open = false;
  bool stored = false;
  LocalCluster cluster;
};

TEST_CASE("stand-ins have the margins of every erasure-coded storage policy") {
  for (uint32_t k = 2; k < limits::kShardsMax; ++k)
    for (uint32_t m = 1; k + m <= limits::kShardsMax; ++m) {
      const auto wanted = placement::Policy::parse(fmt::format("rs-{}-{}", k, m)).value();
      const placement::Policy replicas = placement::stand_in_policy(wanted);
      CHECK_EQ(replicas.width() - 1, m);
      CHECK_EQ(replicas.min_shards() - 1, wanted.min_shards() - k);
    }
}

TEST_CASE("stand-ins change a session's stored answer only where they are offered") {
  metadata::BlocksAllocated reply;
  CHECK_EQ(metadata::encode_response(reply, false).size(), 8U);
  for (const uint32_t servers : {0U, 4U}) {
    reply.stand_in_servers = servers;
    const auto kept = metadata::decode_response(metadata::encode_response(reply, false));
    CHECK((std::get<metadata::BlocksAllocated>(kept.value().value()) == reply));
  }
}

TEST_CASE("stand-ins finish a put whose server fails, before the leader misses the server") {
  InterruptedPut put({.chunks = 3, .policy = "rs-2-1"}, 6 * limits::kMiB + 5, 4 * limits::kMiB);
  put.cluster.metadata.suspect_after = 1000s;
  SUBCASE("killed") { put.cluster.chunk(2).crash(); }
  SUBCASE("without power") { put.cluster.chunk(2).power_off(); }
  SUBCASE("with a hung disk") { put.cluster.chunk(2).disk_model().stall_until(kNever); }
  REQUIRE(put.finish(5s));
  CHECK_GE(put.stand_ins(), 3U);
  CHECK_LT(put.stand_ins(), 7U);
  CHECK(put.reads_whole());
}

TEST_CASE("stand-ins take a stripe that is longer than a server's queue, and survive a loss") {
  InterruptedPut put({.chunks = 10,
                      .policy = "rs-9-1",
                      .block_bytes = 16 * limits::kMiB,
                      .cell_bytes = limits::kMiB},
                     10 * limits::kMiB, 0);
  put.cluster.chunk(2).power_off();
  REQUIRE(put.finish(6s));
  CHECK_EQ(put.stand_ins(), 1U);
  const auto holder = put.cluster.metadata.machine.locate("/f", {})->blocks.at(0).shards.at(0);
  put.cluster.chunk(std::stoi(holder.name.substr(holder.name.find('-') + 1))).crash();
  CHECK(put.reads_whole());
}

TEST_CASE("stand-ins replace a server that stops in the middle of a large block") {
  InterruptedPut put({.chunks = 3, .policy = "rs-2-1", .block_bytes = 16 * limits::kMiB},
                     14 * limits::kMiB, 2 * limits::kMiB);
  put.cluster.chunk(1).power_off();
  REQUIRE(put.finish(5s));
  CHECK_EQ(put.stand_ins(), 1U);
  CHECK(put.reads_whole());
}

TEST_CASE("stand-ins are not stored without a margin, or below their cluster version") {
  for (const bool older : {false, true}) {
    InterruptedPut put(
        {.chunks = 3, .policy = "rs-2-1", .version = metadata::kAgingVersion - (older ? 1 : 0)},
        1000, 0);
    put.cluster.chunk(1).crash();
    if (!older) put.cluster.chunk(2).crash();
    CHECK_FALSE(put.finish(30s));
    CHECK_EQ(put.stand_ins(), 0U);
  }
}

}  // namespace
}  // namespace dogfs::nodes::testing
