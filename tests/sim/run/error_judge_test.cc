#include "sim/run/workloads/error_judge.h"

#include "tests/doctest.h"

namespace dogfs::sim {
namespace {

struct JudgedRun : RunClock {
  Instant now() const override { return time; }
  bool passes(Duration began, const Error& error, ExpectedCodes expected = {}) {
    const uint64_t before = violations.count(Oracle::kErrors);
    judge.judge("a step", Instant(began), error, expected);
    return violations.count(Oracle::kErrors) == before;
  }

  Instant time{10s};
  Scenario scenario;
  Violations violations;
  ErrorJudge judge{scenario, *this, violations};
};

TEST_CASE("an outage passes only near a fault") {
  JudgedRun run;
  const Error outage{Code::kUnavailable, "no leader"};
  CHECK_FALSE(run.passes(9s, outage));
  const auto end = run.judge.note_fault(FaultKind::kKill);
  CHECK(run.passes(9s, outage));
  run.time = Instant(12s);
  end();
  run.time = Instant(30s);
  CHECK(run.passes(19s, outage));
  CHECK_FALSE(run.passes(21s, outage));
}

TEST_CASE("a fault explains only its own codes, even if it lasts") {
  JudgedRun run;
  run.time = Instant(run.scenario.faults_until);
  run.judge.note_fault(FaultKind::kPartition);
  run.time = Instant(2h);
  CHECK(run.passes(1h, {Code::kUnknown, ""}));
  for (const Code code : {Code::kInvalid, Code::kNotFound, Code::kPrecondition, Code::kDenied,
                          Code::kCorrupt, Code::kNoSpace, Code::kUnsupported}) {
    CHECK_FALSE(run.passes(1h, {code, ""}));
    CHECK(run.passes(1h, {code, ""}, code));
  }
  run.judge.note_fault(FaultKind::kDiskFull);
  CHECK(run.passes(1h, {Code::kNoSpace, ""}));
  CHECK_FALSE(run.passes(1h, {Code::kNoSpace, "", ErrorReason::kQuota}));
}

TEST_CASE("a forming cluster may be too small, and breaks no other precondition") {
  JudgedRun run;
  const Error small{Code::kPrecondition, "the cluster is too small for rs-4-2"};
  CHECK(run.passes(1s, small));
  CHECK_FALSE(run.passes(9s, small));
  CHECK_FALSE(run.passes(1s, {Code::kPrecondition, "/a is a directory"}));
}

}  // namespace
}  // namespace dogfs::sim
