#include "tools/sim/seed_runs.h"

#include <algorithm>
#include <charconv>
#include <ranges>
#include <utility>

#include <fmt/ranges.h>

#include "sim/mutants/mutation.h"
#include "sim/run/runner/swarm/features.h"
#include "sim/run/runner/swarm/swarm.h"
#include "tools/sim/guarded_runs.h"

namespace dogfs::tool {
namespace {

// A prime, so that all kinds of drawn runs take their turn. The first is among the seeds of CI.
constexpr uint64_t kTwiceEvery = 47;
constexpr uint64_t kFirstTwice = 10;
constexpr uint64_t kSeedsMax = 10'000'000;

bool parse_number(std::string_view text, uint64_t& into) {
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), into);
  return error == std::errc() && end == text.data() + text.size();
}

}  // namespace

RunLine run_seed(const SeedRunsOptions& options, uint64_t seed) {
  const sim::Reproducer capsule{scenario_of(options, seed), seed};
  sim::RunOptions run_options;
  run_options.service_table = options.service_table;
  RunLine line = run_capsule(capsule, options.mutant, run_options);
  if (seed % kTwiceEvery == kFirstTwice && options.mutant.empty()) {
    const sim::RunResult again = run_capsule(capsule, "").result;
    if (again.trace_hash != line.result.trace_hash)
      line.result.violations.push_back(
          {sim::Oracle::kDeterminism, fmt::format("trace hash {:016x}, then {:016x}",
                                                  line.result.trace_hash, again.trace_hash)});
  }
  return line;
}

Result<SeedRange> SeedRange::parse(std::string_view text) {
  SeedRange range;
  const size_t dots = text.find("..");
  const bool one = dots == std::string_view::npos;
  const bool right = parse_number(text.substr(0, dots), range.first) &&
                     parse_number(one ? text : text.substr(dots + 2), range.last);
  if (!right || range.first > range.last || range.last - range.first >= kSeedsMax)
    return fail(Code::kInvalid, "\"{}\" is no range of seeds: write 1..1000, or one number", text);
  return range;
}

Result<void> SeedRunsOptions::choose_with(const std::vector<std::string>& features) {
  if (features.empty()) return {};
  const auto known = sim::run_features();
  std::vector<sim::RunFeature> wanted;
  for (const std::string& name : features) {
    const auto found = std::ranges::find(known, name, &sim::RunFeature::name);
    if (found == known.end())
      return fail(Code::kInvalid, "--with has no feature {:?}; choose from: {}", name,
                  fmt::join(known | std::views::transform(&sim::RunFeature::name), ", "));
    wanted.push_back(*found);
  }
  std::vector<uint64_t> kept;
  for (uint64_t i = 0; i < count(); ++i) {
    const sim::Scenario run = scenario_of(*this, seed_at(i));
    if (std::ranges::all_of(wanted, [&](const auto& feature) { return feature.is_in(run); }))
      kept.push_back(seed_at(i));
  }
  if (kept.empty() && scenario)
    return fail(Code::kInvalid, "the scenario does not have {}; leave out --with or the file",
                fmt::join(features, " and "));
  if (kept.empty())
    return fail(Code::kInvalid,
                "none of the seeds {}..{} has {}; give more --seeds or fewer features", seeds.first,
                seeds.last, fmt::join(features, " and "));
  chosen = std::move(kept);
  return {};
}

void plant([[maybe_unused]] const std::string& mutant) {
#ifdef DOGFS_MUTANTS
  mutation::plant(mutant);
#endif
}

void Totals::add(const sim::RunResult& result) {
  ++seeds;
  failed += result.ok() ? 0 : 1;
  events += result.events;
  simulated += result.simulated;
  for (const auto& [name, count] : result.tally) figures[name] += count;
  coverage.add(result.seed, result.tally);
  for (const auto& [note, runs] : result.service.misses) notes[note] += runs;
}

sim::Scenario scenario_of(const SeedRunsOptions& options, uint64_t seed) {
  return options.scenario ? *options.scenario : sim::draw_scenario(seed);
}

Result<Totals> run_seeds(const SeedRunsOptions& options, const RunEnded& ended) {
  const auto began = std::chrono::steady_clock::now();
  Totals totals;
  TRY_VOID(run_guarded(
      {.workers = options.workers, .count = options.count()},
      [&](uint64_t number) { return run_seed(options, options.seed_at(number)); },
      [&](uint64_t number, RunLine line) {
        line.result.seed = options.seed_at(number);
        totals.add(line.result);
        return ended(line);
      }));
  totals.real = std::chrono::steady_clock::now() - began;
  return totals;
}

}  // namespace dogfs::tool
