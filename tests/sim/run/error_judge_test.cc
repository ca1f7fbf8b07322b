#include "sim/run/workloads/error_judge.h"

#include "sim/run/cluster/cabling.h"
#include "sim/run/cluster/census_taker.h"
#include "sim/run/cluster/cluster.h"
#include "sim/run/cluster/usability_watch.h"
#include "sim/world/disk_image.h"

#include "tests/doctest.h"

namespace dogfs::sim {
namespace {

// An idle cluster of three metadata servers and six chunk servers, after its first second.
struct JudgedRun {
  explicit JudgedRun(Scenario given = {}) : scenario(std::move(given)) {
    configure_network(world, scenario);
    cluster.start();
    world.run_for(1s);
  }
  ~JudgedRun() {
    for (const auto& host : world.hosts()) host->destroy();
  }

  // Whether a step that begins and fails now passes.
  bool passes(const Error& error, ExpectedCodes expected = {}, Needs needs = {}) {
    return judge.judge("a step", world.now(), error, expected, needs);
  }

  Scenario scenario;
  Violations violations;
  World world{1};
  RaftWatch watch{world, violations};
  Cluster cluster{world, scenario.cluster, watch};
  CensusTaker census{cluster, watch, violations};
  UsabilityWatch usability{cluster, watch, census};
  ErrorJudge judge{scenario, cluster, violations, &usability};
};

const Error kPlantedOutage{Code::kUnavailable, "no leader"};

TEST_CASE("an outage passes only while a need of its step is broken") {
  JudgedRun run;
  run.world.run_for(4s);
  run.world.host("meta-1").crash();
  run.judge.note_fault(FaultKind::kKill);
  CHECK_FALSE(run.passes(kPlantedOutage));
  CHECK_EQ(run.violations.count(Oracle::kErrors), 1);
  run.world.host("meta-2").crash();
  CHECK(run.passes(kPlantedOutage));
  run.world.host("meta-2").boot();
  run.world.run_for(2s);
  CHECK_FALSE(run.passes(kPlantedOutage));
  for (const char* name : {"chunk-1", "chunk-2", "chunk-3"}) run.world.host(name).power_off();
  CHECK(run.passes(kPlantedOutage));
  CHECK_FALSE(run.passes(kPlantedOutage, {}, kOnlyMetadata));
}

TEST_CASE("no setting explains an outage") {
  Scenario scenario;
  scenario.cluster.network = *parse_network("three-sites");
  scenario.cluster.buggify = true;
  scenario.cluster.operation_limit = 1s;
  scenario.cluster.session_silence = 5s;
  scenario.cluster.processor_slowdown = 1;
  scenario.operator_every = 1s;
  JudgedRun run(scenario);
  run.world.run_for(9s);
  for (const Code code : {Code::kUnavailable, Code::kUnknown, Code::kDeadline})
    CHECK_FALSE(run.passes({code, ""}));
}

TEST_CASE("a fault explains only its own codes") {
  JudgedRun run;
  run.world.run_for(5s);
  for (Host* host : run.cluster.metadata()) host->crash();
  for (const Code code : {Code::kInvalid, Code::kNotFound, Code::kPrecondition, Code::kDenied,
                          Code::kCorrupt, Code::kNoSpace, Code::kUnsupported}) {
    CHECK_FALSE(run.passes({code, ""}));
    CHECK(run.passes({code, ""}, code));
  }
  run.world.host("chunk-1").disk_image().set_capacity(1);
  CHECK(run.passes({Code::kNoSpace, ""}));
  CHECK_FALSE(run.passes({Code::kNoSpace, "", ErrorReason::kQuota}));
}

TEST_CASE("a forming cluster may be too small, and breaks no other precondition") {
  JudgedRun run;
  const Error small{Code::kPrecondition, "the cluster is too small for rs-4-2"};
  CHECK(run.passes(small));
  CHECK_FALSE(run.passes({Code::kPrecondition, "/a is a directory"}));
  run.world.run_for(8s);
  CHECK_FALSE(run.passes(small));
}

}  // namespace
}  // namespace dogfs::sim
