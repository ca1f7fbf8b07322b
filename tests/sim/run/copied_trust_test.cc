// Tests a metadata leader that holds the copy of the trust state that chunk servers get.
#include "core/env/nursery.h"
#include "core/trust/trust.h"
#include "nodes/client/security_admin.h"
#include "sim/run/runner/drills/drill_fixture.h"
#include "sim/world/host.h"
#include "sim/world/process.h"

#include "tests/doctest.h"

namespace dogfs::sim {
namespace {

Task<> expect_new_token(nodes::SecurityAdmin& admin) {
  CHECK(co_await admin.create_token(trust::Role::kChunk, 60s));
}

Task<> change_trust_state(OperatorClients clients, const Cluster& cluster) {
  nodes::SecurityAdmin admin(clients.env, {.servers = cluster.metadata_addresses()},
                             cluster.client_options().cluster, 5s);
  co_await nursery(clients.env, [&](Nursery& children) {
    children.spawn(admin.run());
    return expect_new_token(admin);
  });
}

TEST_CASE("a leader with a chunk server's copy of the trust state keeps the authority's key") {
  const RunOptions options;
  DrillFixture fixture(1, {.chunk = 1, .policy = "rep-1", .security = Security::kRequired},
                       options);
  Cluster& cluster = fixture.cluster();
  cluster.start();
  fixture.world().run_for(5s);
  trust::Trust& held = *cluster.leader()->process()->env().trust();
  held.adopt(held.state().for_chunk_servers());

  REQUIRE(fixture.perform("makes a token", [&](OperatorClients clients) {
    return change_trust_state(clients, cluster);
  }));
  fixture.world().run_for(1s);
  for (Host* host : cluster.metadata())
    CHECK_FALSE(host->process()->env().trust()->state().authorities.back().wrapped_seed.empty());
}

}  // namespace
}  // namespace dogfs::sim
