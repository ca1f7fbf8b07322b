#include "sim/run/runner/seed_choice.h"

#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "tests/doctest.h"

namespace dogfs::sim {
namespace {

RunResult clean_run_of(uint64_t seed, uint64_t events, Tally tally) {
  RunResult run;
  run.seed = seed;
  run.events = events;
  run.tally = std::move(tally);
  return run;
}

std::vector<uint64_t> take_all_seeds(SeedChoice& choice) {
  std::vector<uint64_t> seeds;
  while (const auto seed = choice.take(false)) seeds.push_back(*seed);
  return seeds;
}

TEST_CASE("a hunt tries each seed that reaches the mutant once, and those with its fault first") {
  const Mutant mutant{"M", {Oracle::kDurability}, "kill"};
  SeedChoice choice(mutant);
  choice.add(clean_run_of(1, 100, {}), 50);
  choice.add(clean_run_of(2, 100, {{"kill", 1}}), 1);
  choice.add(clean_run_of(3, 100, {{"kill", 9}}), 0);
  choice.add(clean_run_of(4, 100, {{"kill", 4}}), 4);
  choice.add(clean_run_of(5, 10, {{"kill", 4}}), 4);
  CHECK(take_all_seeds(choice) == std::vector<uint64_t>{5, 2, 4, 1});
}

TEST_CASE("a hunt waits for a seed that the mutant's oracle judges, but not for ever") {
  const Mutant mutant{"M", {Oracle::kService}, "partition"};
  SeedChoice choice(mutant);
  choice.add(clean_run_of(1, 100, {{"partition", 5}}), 9);
  CHECK(choice.take(true) == std::nullopt);
  choice.add(clean_run_of(2, 100, {{"partition", 1}, {"service_judged_s", 1}}), 1);
  CHECK(choice.take(true) == 2);
  CHECK(choice.take(true) == std::nullopt);
  CHECK(choice.take(true) == std::nullopt);
  CHECK(choice.take(true) == 1);
}

}  // namespace
}  // namespace dogfs::sim
