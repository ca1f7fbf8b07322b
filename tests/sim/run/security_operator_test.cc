// The simulated operator who hands out join tokens, in a cluster whose clocks skip days.
#include <algorithm>

#include "core/trust/trust.h"
#include "sim/run/cluster/keyring.h"
#include "sim/run/runner/drills/drill_fixture.h"
#include "sim/run/workloads/trust/forbidden.h"
#include "sim/world/fabric.h"
#include "sim/world/host.h"

#include "tests/doctest.h"

namespace dogfs::sim {
namespace {

TEST_CASE("only a server whose join token expired unused gets another token") {
  const RunOptions options;
  DrillFixture fixture(
      1, {.metadata = 1, .chunk = 2, .policy = "rep-1", .security = Security::kRequired}, options);
  Cluster& cluster = fixture.cluster();
  Host& late = *cluster.chunk().front();
  const auto token_of = [&](const Host& host) {
    return cluster.keyring().servers().at(host.name()).token.value().secret;
  };
  fixture.world().fabric().block(late, *cluster.metadata().front());
  cluster.start();
  fixture.world().run_for(3s);
  const crypto::Key unused = token_of(late), used = token_of(*cluster.chunk().back());
  REQUIRE((certified_trust(late) == nullptr));

  cluster.skip_time(243h);
  fixture.world().fabric().unblock(late, *cluster.metadata().front());
  fixture.world().run_for(10s);
  CHECK((certified_trust(late) != nullptr));
  CHECK((token_of(late) != unused));
  CHECK((token_of(*cluster.chunk().back()) == used));
  CHECK(cluster.unexplained_ends().empty());
}

TEST_CASE("the intruder's table has each method that needs a key") {
  const auto calls = forbidden_calls(trust::Role::kNobody);
  for (const rpc::MethodRule& rule : rpc::method_rules()) {
    // Raft's messages get no reply. impostor_attempts.cc sends them.
    if (rule.callers.has(trust::Role::kNobody) || rule.method == rpc::Method::kRaftMessages)
      continue;
    CHECK_MESSAGE(std::ranges::count(calls, rule.method, &ForbiddenCall::method) > 0, rule.name);
  }
}

}  // namespace
}  // namespace dogfs::sim
