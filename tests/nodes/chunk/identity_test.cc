// Tests a data directory's identity when its disk is unmounted, returns, or is restored from a
// copy.
#include <algorithm>
#include <string>
#include <vector>

#include "nodes/client/appender.h"

#include "tests/nodes/local_cluster.h"

#include "tests/doctest.h"

namespace dogfs::nodes::testing {
namespace {

using placement::Node;
using placement::NodeState;

class IdentityWorld {
 public:
  IdentityWorld() : cluster({}) {
    REQUIRE(cluster.run([&](Env&, Client& client) -> Task<> {
      MemorySource source(bytes);
      CHECK((co_await client.put("/f", source, {})).has_value());
    }));
  }

  const Node* named(const std::string& name) const {
    return cluster.metadata.machine.cluster_map().find(name);
  }
  // Restarts a chunk server, with or without its disk, after an outage long enough to be noticed.
  void start(int number, bool mounted) {
    sim::Host& host = cluster.chunk(number);
    host.power_off();
    cluster.world.run_for(5s);
    mounted ? host.mount_disk() : host.unmount_disk();
    host.boot();
    cluster.world.run_for(5s);
  }
  bool ended(int number) { return cluster.chunk(number).process()->ended(); }
  bool readable() {
    MemorySink sink;
    REQUIRE(cluster.run(
        [&](Env&, Client& client) -> Task<> { (void)co_await client.get("/f", sink, {}); }));
    return sink.bytes == bytes;
  }

  const std::string bytes = pattern(300'000, 7);
  LocalCluster cluster;
};

TEST_CASE("a server whose disk is not mounted does not take the place of the one that it was") {
  IdentityWorld world;
  const NodeId before = world.named("chunk-3")->id;
  world.start(3, false);
  CHECK(world.ended(3));
  CHECK_EQ(world.named("chunk-3")->id, before);
  world.start(3, true);
  CHECK_FALSE(world.ended(3));
  CHECK_EQ(world.named("chunk-3")->id, before);
  CHECK_EQ(world.named("chunk-3")->state, NodeState::kLive);
  // All shards are usable again, so two other servers may be down.
  world.cluster.chunk(1).power_off();
  world.cluster.chunk(2).power_off();
  CHECK(world.readable());
}

TEST_CASE("a new disk without room for an identity does not take the place of a server") {
  IdentityWorld world;
  const NodeId before = world.named("chunk-3")->id;
  world.cluster.replace_lost = true;
  sim::Host& host = world.cluster.chunk(3);
  host.lose_disk();
  host.disk_image().set_capacity(4096);
  world.cluster.world.run_for(5s);
  host.boot();
  world.cluster.world.run_for(10s);
  CHECK(world.ended(3));
  CHECK_EQ(world.named("chunk-3")->id, before);
}

TEST_CASE("all disks are mounted late, and every file is back") {
  IdentityWorld world;
  for (int i = 1; i <= 6; ++i) world.start(i, false);
  for (int i = 1; i <= 6; ++i) world.start(i, true);
  CHECK(world.readable());
  CHECK_EQ(world.cluster.metadata.machine.cluster_map().nodes().size(), 6u);
}

TEST_CASE("a replaced server whose disk turns up again is a server of its own, with its shards") {
  IdentityWorld world;
  const NodeId before = world.named("chunk-3")->id;
  world.cluster.replace_lost = true;
  world.start(3, false);
  const NodeId other = world.named("chunk-3")->id;
  CHECK_NE(other, before);
  world.start(3, true);
  const auto& map = world.cluster.metadata.machine.cluster_map();
  CHECK_EQ(world.named("chunk-3")->id, before);
  CHECK_EQ(map.find(before)->state, NodeState::kLive);
  CHECK_EQ(map.find(other)->name, fmt::format("chunk-3-{}", other));
  world.cluster.chunk(1).power_off();
  world.cluster.chunk(2).power_off();
  CHECK(world.readable());
}

TEST_CASE("a server that loses power while it joins goes on as the same one, with no word more") {
  for (uint64_t operation = 1; operation <= 45; ++operation) {
    IdentityWorld world;
    sim::Host& host = world.cluster.chunk(3);
    const NodeId before = world.named("chunk-3")->id;
    host.lose_disk();
    world.cluster.world.run_for(2s);
    host.disk_model().set_trap(operation, [&host] {
      host.power_off();
      return true;
    });
    world.cluster.replace_lost = true;
    host.boot();
    world.cluster.world.run_for(2s);
    host.disk_model().clear_trap();
    if (host.up()) break;  // startup finished before the planned crash: all points are tested
    world.cluster.replace_lost = false;
    const NodeId then = world.named("chunk-3")->id;
    host.boot();
    world.cluster.world.run_for(4s);
    INFO("at operation ", operation);
    CHECK_EQ(world.named("chunk-3")->id, then);
    // A server that had not reached the cluster is still empty, and needs the operator's consent.
    CHECK_EQ(world.ended(3), then == before);
  }
}

// These functions save a file's current bytes, and restore them later.
std::string read_host_file(sim::Host& host, const std::string& path) {
  const std::string* bytes = host.disk_image().durable_bytes(path);
  REQUIRE(bytes != nullptr);
  return *bytes;
}
void put_back(sim::Host& host, const std::string& path, const std::string& bytes) {
  sim::DiskImage& image = host.disk_image();
  const auto file = image.open(path, OpenMode::kAlways).value();
  image.truncate(file, 0).value();
  image.write(file, 0, Buffer::copy(bytes)).value();
  image.sync(file, image.sync_mark(file));
}
std::string log_of(sim::Host& host) {
  for (const std::string& path : host.disk_image().files())
    if (path.ends_with(".append")) return path;
  return "";
}

// `restarted`: the server was restarted after the copy was made.
void restore_a_copy(bool restarted) {
  IdentityWorld world;
  LocalCluster& cluster = world.cluster;
  cluster.metadata.hands_out_appends = true;
  std::string written;
  const auto append = [&](Client& client, uint64_t record) -> Task<> {
    const std::string bytes = pattern(5000, record);
    auto appender = co_await client.open_append("/log", {});
    REQUIRE(appender.has_value());
    CHECK((co_await (*appender)->append(Buffer::copy(bytes))).has_value());
    written += bytes;
  };
  REQUIRE(cluster.run([&](Env&, Client& client) { return append(client, 1); }));
  int number = 1;
  while (log_of(cluster.chunk(number)).empty()) ++number;
  sim::Host& host = cluster.chunk(number);
  const std::string path = log_of(host);
  const std::string log = read_host_file(host, path);
  const std::string starts = read_host_file(host, "starts");
  REQUIRE(cluster.run([&](Env&, Client& client) { return append(client, 2); }));
  if (restarted)
    world.start(number, true);
  else
    cluster.world.run_for(11min);
  host.power_off();
  put_back(host, path, log);
  put_back(host, "starts", starts);
  host.boot();
  cluster.world.run_for(10s);
  CHECK_FALSE(world.ended(number));
  CHECK(log_of(host).starts_with("restored-"));
  MemorySink sink;
  REQUIRE(cluster.run([&](Env&, Client& client) -> Task<> {
    CHECK((co_await client.get("/log", sink, {})).has_value());
  }));
  CHECK((sink.bytes == written));
  // The restored server is not distrusted forever.
  world.start(number, true);
  const auto files = host.disk_image().files();
  CHECK_EQ(std::ranges::count_if(files, [](auto& f) { return f.starts_with("restored-"); }), 1);
  CHECK(world.readable());
}

TEST_CASE("the append logs of a directory that was restored from a copy are not trusted") {
  for (const bool restarted : {true, false}) {
    CAPTURE(restarted);
    restore_a_copy(restarted);
  }
}

}  // namespace
}  // namespace dogfs::nodes::testing
