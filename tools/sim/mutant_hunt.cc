#include "tools/sim/mutant_hunt.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "tools/sim/guarded_runs.h"

namespace dogfs::tool {
namespace {

bool is_alive(const HuntedMutant& hunted) { return hunted.killed_by_seed == 0; }

void note_seed(HuntedMutant& hunted, uint64_t seed, const RunLine& line) {
  ++hunted.seeds;
  hunted.visits += line.mutant_visits;
  const auto fault = line.result.tally.find(hunted.mutant->needs);
  if (fault != line.result.tally.end()) hunted.fault += fault->second;
  const auto& violations = line.result.violations;
  const auto meant = std::ranges::find_if(violations, [&](const sim::Violation& violation) {
    return std::ranges::count(hunted.mutant->oracles, violation.oracle) > 0;
  });
  if (meant == violations.end()) return;
  hunted.killed_by_seed = seed;
  hunted.oracle = sim::oracle_name(meant->oracle);
  for (const auto& violation : violations) hunted.fired.emplace(sim::oracle_name(violation.oracle));
}

// A living mutant, and a seed for it.
struct Trial {
  HuntedMutant* hunted;
  const RunLine* clean;
  std::optional<RunLine> planted;  // stays absent if the seed does not reach the mutant

  bool needs_run() const { return clean->mutants_reached.contains(hunted->mutant->id); }
};

// The trials are in the order of their seeds.
Result<void> run_trials(const SeedRunsOptions& options, std::vector<Trial> trials,
                        const HuntNews& news) {
  std::vector<Trial*> runs;
  for (Trial& trial : trials)
    if (trial.needs_run()) runs.push_back(&trial);
  const auto make = [&](uint64_t number) {
    const uint64_t seed = runs[number]->clean->result.seed;
    return run_capsule({scenario_of(options, seed), seed},
                       std::string(runs[number]->hunted->mutant->id));
  };
  const auto keep = [&](uint64_t number, RunLine line) {
    runs[number]->planted = std::move(line);
    return true;
  };
  if (!runs.empty())
    TRY_VOID(run_guarded({.workers = options.workers, .count = runs.size()}, make, keep));
  for (const auto& [hunted, clean, planted] : trials) {
    if (!is_alive(*hunted)) continue;
    hunted->runs += planted ? 1 : 0;
    note_seed(*hunted, clean->result.seed, planted ? *planted : *clean);
    if (!is_alive(*hunted)) news.killed(*hunted);
  }
  return {};
}

// Seeds go side by side only as far as the workers need it: a later seed may be in vain.
Result<void> hunt_with_seeds(const SeedRunsOptions& options, const std::vector<RunLine>& clean,
                             std::vector<HuntedMutant>& mutants, const HuntNews& news) {
  std::vector<Trial> trials;
  for (const RunLine& line : clean) {
    news.ran_clean(line.result);
    if (!line.result.ok()) continue;  // its failure would prove nothing
    for (HuntedMutant& hunted : mutants)
      if (is_alive(hunted)) trials.push_back({.hunted = &hunted, .clean = &line});
    if (std::ranges::count_if(trials, &Trial::needs_run) >= options.workers)
      TRY_VOID(run_trials(options, std::exchange(trials, {}), news));
  }
  return run_trials(options, std::move(trials), news);
}

}  // namespace

Result<void> hunt_mutants(const SeedRunsOptions& seeds, std::vector<HuntedMutant>& mutants,
                          const HuntNews& news) {
  for (uint64_t done = 0; done < seeds.count() && std::ranges::any_of(mutants, is_alive);) {
    std::vector<RunLine> clean(std::min<uint64_t>(seeds.workers, seeds.count() - done));
    TRY_VOID(run_guarded(
        {.workers = seeds.workers, .count = clean.size()},
        [&](uint64_t number) { return run_seed(seeds, seeds.seed_at(done + number)); },
        [&](uint64_t number, RunLine line) {
          line.result.seed = seeds.seed_at(done + number);
          clean[number] = std::move(line);
          return true;
        }));
    done += clean.size();
    TRY_VOID(hunt_with_seeds(seeds, clean, mutants, news));
  }
  return {};
}

}  // namespace dogfs::tool
