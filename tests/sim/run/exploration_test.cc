// Faults that wait for a point, steps that append, and the plans of `dogfs sim explore`.
#include "sim/explore/exploration.h"

#include <algorithm>
#include <string>
#include <vector>

#include "sim/run/runner/run.h"
#include "sim/run/scenario/format/scenario_json.h"

#include "tests/doctest.h"

namespace dogfs::sim {
namespace {

Scenario scenario_to_explore(const std::string& steps, const std::string& policy = "rep-2") {
  const auto read = parse_scenario(
      fmt::format(R"({{"name": "explored", "cluster": {{"metadata": 1, "chunk": 3, "policy": "{}"}},
                      "steps": [{}], "faults_until": "4s", "until": "4s"}})",
                  policy, steps),
      "x.json");
  REQUIRE_MESSAGE(read, read.error().message);
  return *read;
}

constexpr const char* kExploredPut = R"({"at": "2s", "put": "/a", "size": "9KiB", "expect": "ok"})";

struct ExploredRun {
  RunResult result;
  MergedPoints points;
};

ExploredRun run_explored(const Exploration& exploration, const Trial& trial) {
  PointMerger merger = exploration.merger_for(trial);
  RunOptions options;
  options.points_from_step = exploration.first_step();
  options.on_point = [&merger](const SeenPoint& seen) { merger.add(seen); };
  return {run_scenario(exploration.scenario_of(trial), 1, options), merger.points()};
}

bool has_lost_disk(const Trial& trial, std::string_view role) {
  return trial.back().kind == Strike::Kind::kLostDisk && role_of_node(trial.back().victim) == role;
}

TEST_CASE("listing the points of a run does not change the run") {
  const Scenario scenario = scenario_to_explore(kExploredPut);
  const ExploredRun merged = run_explored(Exploration::of(scenario, true).value(), {});
  const ExploredRun all = run_explored(Exploration::of(scenario, false).value(), {});
  CHECK_EQ(merged.result.trace_hash, run_scenario(scenario, 1, {}).trace_hash);
  CHECK_EQ(all.points.kept.size(), all.points.seen);
  CHECK_EQ(merged.points.seen, all.points.seen);
  CHECK_LT(merged.points.kept.size(), all.points.kept.size());
  for (const std::string start : {"shard_begin", "reply to publish", "write ", "sync "}) {
    const auto begins = [&](const SeenPoint& seen) { return seen.point.event.starts_with(start); };
    CHECK_MESSAGE(std::ranges::any_of(merged.points.kept, begins), start);
  }
}

TEST_CASE("each fault of a trial comes at the instant of its point, also from a saved file") {
  auto exploration = Exploration::of(scenario_to_explore(kExploredPut), true).value();
  const auto singles = exploration.single_faults(run_explored(exploration, {}).points);
  REQUIRE_GT(singles.size(), 50);
  size_t doubles_run = 0;
  for (size_t i = 0; i < singles.size(); i += 17) {
    const std::vector<Trial> doubles =
        exploration.double_faults(singles[i], run_explored(exploration, singles[i]).points);
    const Trial& trial = doubles.empty() ? singles[i] : doubles.back();
    doubles_run += trial.size() - 1;
    INFO(describe(trial));
    const auto saved = parse_scenario(format_scenario(exploration.scenario_of(trial)), "saved");
    REQUIRE_MESSAGE(saved, saved.error().message);
    const RunResult result = run_scenario(*saved, 1, {});
    size_t step = 0;
    for (const Strike& strike : trial)
      for (size_t left = strike.faults().size(); left > 0; --left)
        CHECK(result.steps.at(step++).ended == strike.at);
    CHECK(result.ok());
  }
  CHECK_GT(doubles_run, 0);
}

TEST_CASE("a trial loses no more disks than the cluster promises to survive") {
  const auto count_lost = [](const std::string& steps, const std::string& policy,
                             std::string_view role) {
    auto exploration = Exploration::of(scenario_to_explore(steps, policy), true).value();
    return std::ranges::count_if(exploration.single_faults(run_explored(exploration, {}).points),
                                 [role](const Trial& trial) { return has_lost_disk(trial, role); });
  };
  CHECK_GT(count_lost(kExploredPut, "rep-2", "chunk"), 0);
  CHECK_EQ(count_lost(kExploredPut, "rep-1", "chunk"), 0);
  CHECK_EQ(count_lost(kExploredPut, "rep-2", "meta"), 0);
  const std::string after_loss = R"({"at": "1s", "lost_disk": "chunk-1", "for": "100ms"}, )";
  CHECK_EQ(count_lost(after_loss + kExploredPut, "rep-2", "chunk"), 0);
}

TEST_CASE("a fault whose point never comes changes nothing, and its step says so") {
  const std::string waits = R"({"at": "2s", "kill": "meta-1", "expect": "ok",
                                "point": {"node": "meta-1", "event": "no such event"}}, )";
  const RunResult result = run_scenario(scenario_to_explore(waits + kExploredPut), 1, {});
  CHECK_EQ(result.trace_hash, run_scenario(scenario_to_explore(kExploredPut), 1, {}).trace_hash);
  REQUIRE_EQ(result.violations.size(), 1);
  CHECK(result.violations.front().text.contains("the point has not come"));
}

TEST_CASE("the records of append steps follow each other, and their loss is noticed") {
  const std::string appends = R"({"at": "2s", "append": "/appended/log", "size": "100B"},
    {"at": "2200ms", "append": "/appended/log", "size": "200B", "client": "client-2"},
    {"at": "2400ms", "get": "/appended/log"})";
  const RunResult result = run_scenario(scenario_to_explore(appends), 1, {});
  CHECK(result.ok());
  CHECK_EQ(result.steps.at(1).answer, "at offset 100");
  CHECK_EQ(result.steps.at(2).bytes.size(), 300);
  const std::string loss = R"(, {"at": "3s", "lost_disk": "chunk:all", "for": "100ms"})";
  CHECK_FALSE(run_scenario(scenario_to_explore(appends + loss), 1, {}).ok());
}

}  // namespace
}  // namespace dogfs::sim
