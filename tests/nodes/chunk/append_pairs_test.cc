// Append logs of two replicas: either replica may be sealed alone, and may be lost afterwards.
#include <array>
#include <string>
#include <utility>

#include "core/chunk/append_file.h"
#include "core/namespace/api/cluster_version.h"
#include "nodes/client/appender.h"

#include "tests/nodes/local_cluster.h"

#include "tests/doctest.h"

namespace dogfs::nodes::testing {
namespace {

// Two of three servers run, too few to convert the log. The file has the record "first".
class ReplicaPair {
 public:
  explicit ReplicaPair(uint32_t version)
      : cluster({.chunks = 3, .policy = "rs-2-1", .version = version}) {
    switch_off(3);
    start_append("first");
    REQUIRE(cluster.finish(60s));
    const auto replicas = cluster.metadata.machine.locate("/log", {})->blocks[0].shards;
    REQUIRE_EQ(replicas.size(), 2U);
    if (replicas[0].node != node(1)) std::swap(servers[0], servers[1]);
  }

  void start_append(const std::string& record) {
    cluster.start([this, record](Env&, Client& client) { return append(client, record); });
  }
  void switch_off(int server) {
    cluster.chunk(server).power_off();
    set_state(server, placement::NodeState::kDead);
  }
  void switch_on(int server) {
    cluster.chunk(server).boot();
    set_state(server, placement::NodeState::kLive);
    cluster.world.run_for(5s);
  }
  // A reader seals a log whose primary is away or has restarted.
  std::string read() {
    MemorySink sink;
    REQUIRE(cluster.run([&](Env&, Client& client) -> Task<> {
      const auto got = co_await client.get("/log", sink, {});
      CHECK_MESSAGE(got.has_value(), (got ? "" : got.error().message));
    }));
    return sink.bytes;
  }

  metadata::BlockRow first_block() const {
    const auto& machine = cluster.metadata.machine;
    return *machine.tables().block(machine.locate("/log", {})->blocks[0].block);
  }

  std::string acknowledged;
  std::array<int, 2> servers{1, 2};  // the primary first
  LocalCluster cluster;

 private:
  Task<> append(Client& client, std::string record) {
    auto appender = co_await client.open_append("/log", {});
    REQUIRE(appender.has_value());
    if (co_await (*appender)->append(Buffer::copy(record))) acknowledged += record;
  }
  NodeId node(int server) {
    return cluster.metadata.machine.cluster_map().find(cluster.chunk(server).name())->id;
  }
  void set_state(int server, placement::NodeState state) {
    REQUIRE(cluster.metadata.apply(metadata::SetNodeState{.node = node(server), .state = state}));
  }
};

// Version 18 forgets a replica that is no holder, 19 keeps it in reach, and from 20 on the block's
// row owns the length.
constexpr uint32_t kPairVersions[] = {18, 19, metadata::kAcknowledgedLengthVersion};

void check_each_cut(uint32_t version) {
  for (const size_t absent : {0, 1}) {
    bool is_acknowledged = false;
    for (Duration cut_after = 0ms; !is_acknowledged; cut_after += 1ms) {
      CAPTURE(absent);
      CAPTURE(cut_after.count());
      REQUIRE((cut_after < 1s));
      ReplicaPair pair(version);
      const int away = pair.servers.at(absent);
      const int lone = pair.servers.at(1 - absent);
      pair.cluster.chunk(away).disk_model().set_slow_factor(20);
      pair.start_append("second");
      pair.cluster.world.run_for(cut_after);
      pair.cluster.client_host.power_off();
      pair.switch_off(away);
      pair.switch_off(lone);

      pair.switch_on(lone);
      const std::string sealed = pair.read();
      CHECK((sealed == pair.acknowledged || sealed == "firstsecond"));
      pair.switch_off(lone);
      pair.switch_on(away);
      CHECK_EQ(pair.read(), sealed);
      is_acknowledged = pair.acknowledged == "firstsecond";
    }
  }
}

TEST_CASE("a replica that missed the seal of a log of two has the whole file") {
  for (const uint32_t version : kPairVersions) {
    CAPTURE(version);
    check_each_cut(version);
  }
}

TEST_CASE("a log of two is sealed with both replicas, although one disk fails now and then") {
  for (const uint32_t version : kPairVersions)
    for (const size_t failing : {0, 1})
      for (uint64_t failures = 1; failures <= 3; ++failures) {
        CAPTURE(version);
        CAPTURE(failing);
        CAPTURE(failures);
        ReplicaPair pair(version);
        pair.cluster.chunk(pair.servers.at(failing)).disk_model().fail_syncs(failures);
        pair.start_append("second");
        REQUIRE(pair.cluster.finish(60s));
        CHECK_EQ(pair.acknowledged, "firstsecond");
        CHECK((pair.first_block().state == metadata::BlockState::kSealed));
        CHECK_EQ(pair.first_block().durable_shards(), 2U);
        CHECK_EQ(pair.read(), "firstsecond");
      }
}

TEST_CASE("the row of a log of two has each acknowledged record, and seals without a replica") {
  ReplicaPair pair(metadata::kAcknowledgedLengthVersion);
  CHECK((pair.first_block().append->acknowledged == pair.acknowledged.size()));
  pair.switch_off(1);
  pair.switch_off(2);
  const auto file = pair.cluster.metadata.machine.locate("/log", {});
  const metadata::BeginSeal seal{pair.first_block().append->file, file->blocks[0].block};
  REQUIRE(pair.cluster.metadata.apply(seal));
  CHECK_EQ(pair.first_block().length, pair.acknowledged.size());
}

// Releases before 0.2.0 write no commit mark at all.
TEST_CASE("a record that only a primary without its commit mark has is never acknowledged") {
  ReplicaPair pair(19);
  const auto [primary, second] = pair.servers;
  pair.switch_off(second);
  pair.start_append("second");
  pair.cluster.world.run_for(200ms);
  pair.cluster.chunk(primary).crash();
  sim::DiskImage& disk = pair.cluster.chunk(primary).disk_image();
  for (const auto& path : disk.files())
    if (path.ends_with(".append")) REQUIRE(disk.rot(path, chunk::kAppendMarkOffset, 3));
  pair.cluster.chunk(primary).boot();
  pair.switch_on(3);
  REQUIRE(pair.cluster.finish(120s));
  CHECK_EQ(pair.first_block().durable_shards(), 1U);
  CHECK_EQ(pair.acknowledged, "first");
  CHECK_EQ(pair.read(), "firstsecond");
}

}  // namespace
}  // namespace dogfs::nodes::testing
