#include "sim/run/runner/floors.h"

#include <algorithm>
#include <map>
#include <string>

#include "sim/run/runner/run.h"
#include "sim/run/runner/swarm/reserved_seeds.h"
#include "sim/run/runner/swarm/swarm.h"
#include "sim/run/scenario/format/scenario_json.h"
#include "sim/run/workloads/workloads.h"

#include "tests/sanitizer.h"

#include "tests/doctest.h"

namespace dogfs::sim {
namespace {

Tally tally_at_all_floors() {
  Tally tally;
  for (const Floor& floor : floors()) tally[std::string(floor.figure)] = floor.count_min;
  return tally;
}

void cover_seeds(Coverage& coverage, uint64_t first, uint64_t last, const Tally& tally) {
  for (uint64_t seed = first; seed <= last; ++seed) coverage.add(seed, tally);
}

TEST_CASE("200 seeds must meet every situation, and a short range is not judged") {
  Coverage coverage;
  cover_seeds(coverage, 1, kFloorSeedsMin - 1, {});
  CHECK(coverage.missed_floors().empty());
  cover_seeds(coverage, kFloorSeedsMin, kStretchSeeds, {});
  CHECK_EQ(coverage.missed_floors().size(), floors().size());
}

TEST_CASE("a range misses a demand by chance at most twice in 10,000 times") {
  for (const uint64_t seeds : {100, 200, 400})
    for (uint64_t share = 45; share <= 750; ++share) {
      const double hit = static_cast<double>(share) / 1000;
      double exactly = 1, fewer = 0;
      for (uint64_t i = 0; i < seeds; ++i) exactly *= 1 - hit;
      for (uint64_t k = 0, end = seeds_demanded({"", share}, seeds); k < end; ++k) {
        fewer += exactly;
        exactly *= static_cast<double>(seeds - k) / static_cast<double>(k + 1) * hit / (1 - hit);
      }
      CHECK_LT(fewer, 2e-4);
    }
  CHECK_EQ(seeds_demanded({"", 500}, 200), 64);
}

TEST_CASE("neither one rich seed nor other stretches make up for a poor stretch") {
  Coverage coverage;
  Tally tally = tally_at_all_floors();
  cover_seeds(coverage, 11, 1010, tally);
  CHECK(coverage.missed_floors().empty());
  --tally.at("elections");
  cover_seeds(coverage, 211, 410, tally);
  tally.at("elections") = 1'000'000;
  coverage.add(300, tally);
  const auto missed = coverage.missed_floors();
  REQUIRE_EQ(missed.size(), 1);
  CHECK(describe(missed.front()).contains(" in 1 of the seeds 211..410, "));
}

TEST_CASE("5,000 seeds are excused one poor stretch, and not two" * doctest::skip(kSanitized)) {
  Coverage coverage;
  cover_seeds(coverage, 1, 5000, tally_at_all_floors());
  cover_seeds(coverage, 1, 200, {});
  CHECK(coverage.missed_floors().empty());
  cover_seeds(coverage, 201, 400, {});
  CHECK_EQ(coverage.missed_floors().size(), floors().size());
}

// Takes each workload's counters from a real run without it, and gives all others passing values.
TEST_CASE("a workload that is switched off breaks its floors within 200 seeds" *
          doctest::skip(kSanitized)) {
  const auto scenario = parse_scenario(
      R"({"name": "bare", "cluster": {"metadata": 1, "chunk": 3, "policy": "rep-3"}, "faults": [],
          "until": "3s", "workload": [{"clients": 1, "until": "3s", "mix": {"stat": 1}}]})",
      "bare.json");
  REQUIRE(scenario.has_value());
  Tally bare = run_scenario(*scenario, 1, {}).tally;
  for (const WorkloadKind& kind : workload_kinds()) {
    const bool is_off = !kind.is_in(*scenario);
    if (!is_off && kind.floors.empty()) continue;
    CAPTURE(std::string(kind.name));
    Tally tally = tally_at_all_floors();
    for (const Floor& floor : kind.floors)
      tally[std::string(floor.figure)] = bare[std::string(floor.figure)];
    Coverage coverage;
    cover_seeds(coverage, 1, kStretchSeeds, tally);
    const size_t missed = coverage.missed_floors().size();
    if (is_off) CHECK_EQ(missed, kind.floors.size());
    CHECK_GT(missed, 0);
  }
}

TEST_CASE("200 seeds in a row have each drill, and each reserved seed has its situation") {
  for (const uint64_t first : {1, 777'777}) {
    std::map<Drill, int> drills;
    for (uint64_t seed = first; seed < first + kStretchSeeds; ++seed) {
      CAPTURE(seed);
      const Scenario scenario = draw_scenario(seed);
      ++drills[scenario.drill];
      for (const ReservedSeed& reserved : reserved_seeds())
        if (seed % kReservedPeriod == reserved.remainder) CHECK(reserved.accepts(scenario));
    }
    CHECK_EQ(drills.size(), 21);
    for (const auto& [drill, runs] : drills) CHECK_GE(runs, 3);
  }
}

TEST_CASE("oracles that gave up too often are reported") {
  Tally tally;
  for (const FigureCeiling& ceiling : ceilings())
    tally[std::string(ceiling.figure)] = ceiling.per_thousand_seeds;
  CHECK(above_ceilings(tally, 1000).empty());
  tally.begin()->second += 1;
  CHECK_EQ(above_ceilings(tally, 1000).size(), 1);
  CHECK(above_ceilings(tally, kFloorSeedsMin - 1).empty());
}

}  // namespace
}  // namespace dogfs::sim
