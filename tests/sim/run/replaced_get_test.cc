// Tests a get whose file is replaced while the only chunk server is silent.
#include <string>
#include <utility>

#include "nodes/client/memory_stream.h"
#include "sim/run/runner/drills/drill_fixture.h"
#include "sim/world/host.h"
#include "sim/world/process.h"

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

}  // namespace
}  // namespace dogfs::sim
