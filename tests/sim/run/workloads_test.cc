#include "sim/run/workloads/workloads.h"

#include <algorithm>
#include <set>
#include <string>

#include <fmt/ranges.h>

#include "sim/record/recording.h"
#include "sim/run/runner/floors.h"
#include "sim/run/runner/gaps.h"
#include "sim/run/runner/run.h"
#include "sim/run/runner/swarm/swarm.h"
#include "sim/run/scenario/format/scenario_json.h"

#include "tests/doctest.h"

namespace dogfs::sim {
namespace {

// Checks that an outage is detected with the workload `member` alone, even without its own `until`.
void check_outage_is_seen_by(const std::string& member) {
  CAPTURE(member);
  const auto scenario = parse_scenario(
      R"({"name": "outage", "cluster": {"metadata": 1, "chunk": 3, "policy": "rs-2-1"},
          "faults": [{"at": "4s", "pause": "all", "for": "4s"}], "until": "10s",
          "expect": {"write_gap_max": "3s", "operations_min": 20,
                     "service": [{"during": "faults", "pause_max": "2s"},
                                 {"during": "calm", "pause_max": "2s"}]}, ")" +
          member + R"(": {"clients": 2}})",
      "outage.json");
  REQUIRE(scenario.has_value());
  size_t shown = 0;
  const auto count_shown = [&](Recording& recording) {
    for (const Recording::Span& span : recording.spans())
      shown += span.kind == Recording::Kind::kOperation &&
                       !recording.nodes()[span.node].ends_with("checker")
                   ? 1
                   : 0;
  };
  const RunResult result = run_scenario(*scenario, 1, {.recorded = count_shown});
  std::set<std::string> broken;
  for (const Violation& violation : result.violations)
    broken.insert(violation.expectation.empty() ? violation.text : violation.expectation);
  CHECK_EQ(fmt::format("{}", fmt::join(broken, ", ")), "service[0].pause_max, write_gap_max");
  CHECK_GE(shown, 20);
  CHECK_GE(result.operations, 20);
  // The scenario schema must list every kind of operation, so that service limits can name it.
  for (const auto& [kind, values] : result.service.rows.front().kinds)
    CHECK((kind == ServiceTable::kAllKinds || scenario_schema().contains('"' + kind + '"')));
}

TEST_CASE("limits, the table and the page cover the clients of every workload") {
  for_each_load([](const char* member, auto) { check_outage_is_seen_by(member); });
}

TEST_CASE("a scenario that expects a loss does not wait for lost objects and records") {
  const auto scenario = parse_scenario(
      R"({"name": "loss", "cluster": {"metadata": 1, "chunk": 3, "policy": "rs-2-1"},
          "appending": {"clients": 2}, "objects": {"clients": 2}, "reading": {"clients": 1},
          "faults": [{"at": "5s", "disk": {"node": "chunk:all", "fault": "lost"}}], "until": "6s",
          "expect": {"durable": false}})",
      "loss.json");
  REQUIRE(scenario.has_value());
  const RunResult result = run_scenario(*scenario, 1, {});
  for (const Violation& violation : result.violations) FAIL_CHECK(describe(violation));
  CHECK_GT(result.tally.at("object_buckets"), 0);
}

TEST_CASE("a kill at a disk operation lasts its whole time, and the run names its gaps") {
  const auto scenario = parse_scenario(
      R"({"name": "trap", "cluster": {"metadata": 1, "chunk": 1, "policy": "rep-1"},
          "workload": [{"clients": 1, "mix": {"put": 1}, "think": "500ms"}], "until": "17s",
          "faults": [{"at": "2s", "kill": "meta-1", "disk_operation": 1, "for": "12s"}]})",
      "trap.json");
  const RunResult result = run_scenario(scenario.value(), 1, {.service_table = true});
  CHECK(result.ok());
  CHECK(result.service.misses.empty());
  std::set<std::string> gaps;
  for (const CoverageGap& gap : find_gaps(result.tally)) gaps.insert(gap.figure);
  for (const char* never :
       {"committed.lock_file", "committed.publish.key", "stale.repair.placement"})
    CHECK(gaps.contains(never));
  for (const char* met : {"committed.publish", "committed.make_directory.parents"})
    CHECK_FALSE(gaps.contains(met));
}

TEST_CASE("within 200 seeds one relay is killed and another loses power") {
  std::set<FaultKind> deaths;
  for (uint64_t seed = 1; seed <= 200; ++seed)
    for (const Fault& fault : draw_scenario(seed).faults)
      if (fault.victim == "metadata:relay") deaths.insert(fault.kind);
  CHECK(deaths.contains(FaultKind::kKill));
  CHECK(deaths.contains(FaultKind::kPowerLoss));
}

TEST_CASE("the floors of all workloads are demanded, each once") {
  for (const WorkloadKind& kind : workload_kinds())
    for (const Floor& floor : kind.floors)
      CHECK_EQ(std::ranges::count(floors(), floor.figure, &Floor::figure), 1);
}

}  // namespace

}  // namespace dogfs::sim
