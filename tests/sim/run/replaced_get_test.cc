// Tests a get whose file is replaced or changed while a chunk server is silent.
#include <string>
#include <utility>

#include "nodes/client/memory_stream.h"
#include "nodes/client/open_file.h"
#include "sim/run/runner/drills/drill_fixture.h"
#include "sim/world/disk_image.h"
#include "sim/world/host.h"
#include "sim/world/process.h"
#include "sim/world/world.h"

#include "tests/doctest.h"

namespace dogfs::sim {
namespace {

Task<> put_replaced_file(OperatorClients clients, std::string bytes) {
  nodes::MemorySource source(std::move(bytes));
  CHECK(co_await clients.client.put("/file", source, {}));
}

Task<> get_replaced_file(OperatorClients clients, std::string& outcome) {
  nodes::MemorySink sink;
  const auto got = co_await clients.client.get("/file", sink, {});
  outcome = got ? sink.bytes : got.error().message;
}

TEST_CASE("a get that has delivered no byte reads the file that has replaced its own") {
  const RunOptions options;
  DrillFixture fixture(1, {.chunk = 1, .policy = "rep-1", .inline_bytes = 100}, options);
  Cluster& cluster = fixture.cluster();
  REQUIRE(fixture.start(5s));
  REQUIRE(fixture.perform("puts", [](OperatorClients clients) {
    return put_replaced_file(clients, std::string(10'000, 'x'));
  }));

  std::string outcome;
  Host& reader = cluster.add_user();
  reader.set_main([&](Env& env) {
    return run_as_operator(env, cluster.client_options(), [&](OperatorClients clients) {
      return get_replaced_file(clients, outcome);
    });
  });
  cluster.chunk().front()->process()->pause();
  reader.boot();
  fixture.world().run_for(1s);
  REQUIRE(fixture.perform(
      "replaces", [](OperatorClients clients) { return put_replaced_file(clients, "inline"); }));
  REQUIRE(outcome.empty());
  fixture.world().run_for(60s);
  CHECK_EQ(outcome, "inline");
}

Task<> read_after_move_and_truncation(OperatorClients clients, DrillFixture& fixture) {
  co_await put_replaced_file(clients, std::string(100'000, 'x'));
  const auto file = co_await clients.client.open("/file");
  REQUIRE(file.has_value());
  const auto shards = fixture.state().locate("/file", {})->blocks.front().shards;
  Host& emptied = fixture.world().host(shards[0].name);
  Host& dead = fixture.world().host(shards[1].name);
  fixture.world().after(1ms, [&emptied, &dead] {
    dead.power_off();
    emptied.power_off();
    for (const std::string& path : emptied.disk_image().files())
      if (path.ends_with(".shard")) CHECK(emptied.disk_image().remove(path));
    emptied.boot();
  });
  co_await clients.env.sleep(1s);
  CHECK(co_await clients.client.truncate("/file", 0));
  const Instant began = clients.env.now();
  const auto read = co_await (*file)->read(0, 100'000);
  CHECK((!read && read.error().is(ErrorReason::kChangedMeanwhile)));
  CHECK_LT(to_ms(clients.env.now() - began), 8000);  // promise P8
}

TEST_CASE("the read of a changed file whose shard has left its server waits for no dead server") {
  const RunOptions options;
  DrillFixture fixture(1, {.chunk = 5, .policy = "rs-2-1"}, options);
  REQUIRE(fixture.start(5s));
  CHECK(fixture.perform("reads", [&](OperatorClients clients) {
    return read_after_move_and_truncation(clients, fixture);
  }));
}

}  // namespace
}  // namespace dogfs::sim
