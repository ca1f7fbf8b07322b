#pragma once
// SeedRuns: simulates a range of seeds in worker processes, and sums the results. One seed in 47 is
// run twice, and its two trace hashes must be equal.

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "sim/run/runner/floors.h"
#include "sim/run/scenario/scenario.h"
#include "tools/sim/run_line.h"

namespace dogfs::tool {

struct SeedRange {
  uint64_t first = 1;
  uint64_t last = 100;
  // Parses a range such as "1..1000", or a single seed. Fails with kInvalid.
  static Result<SeedRange> parse(std::string_view text);
  uint64_t size() const { return last - first + 1; }
};

struct SeedRunsOptions {
  SeedRange seeds;
  uint64_t step = 1;  // the distance between consecutive seeds that are run
  uint32_t workers = 1;
  std::optional<sim::Scenario> scenario;  // absent: generated from each seed
  std::string mutant;                     // to plant, in the mutation build
  bool service_table = false;  // collect the clients' errors and latencies (sim::RunOptions)

  uint64_t count() const { return (seeds.size() - 1) / step + 1; }
  uint64_t seed_at(uint64_t number) const { return seeds.first + number * step; }
};

struct Totals {
  uint64_t seeds = 0;
  uint64_t failed = 0;
  uint64_t events = 0;
  Duration simulated{};
  sim::Tally figures;
  sim::Coverage coverage;
  std::chrono::steady_clock::duration real{};

  void add(const sim::RunResult& result);
};

// Plants a bug in this process ("" none); nothing in a build without them.
#ifdef DOGFS_MUTANTS
inline constexpr bool kBugsCanBePlanted = true;
#else
inline constexpr bool kBugsCanBePlanted = false;
#endif
void plant(const std::string& mutant);

// Called as each run ends. Returning false stops all runs.
using RunEnded = std::function<bool(const RunLine& line)>;

Result<Totals> run_seeds(const SeedRunsOptions& options, const RunEnded& ended);

// Runs one seed. Call it in a worker process (guarded_runs.h).
RunLine run_seed(const SeedRunsOptions& options, uint64_t seed);

// The scenario of one seed.
sim::Scenario scenario_of(const SeedRunsOptions& options, uint64_t seed);

}  // namespace dogfs::tool
