#include "sim/run/runner/seed_choice.h"

#include <algorithm>
#include <cmath>
#include <string_view>

namespace dogfs::sim {
namespace {

// Some faults show only when the bug is planted, so a seed with a zero score is tried now and then.
constexpr uint64_t kWaitsForPromise = 4;

uint64_t tally_value(const Tally& tally, std::string_view name) {
  const auto found = tally.find(name);
  return found == tally.end() ? 0 : found->second;
}

bool oracle_applies_to_run(Oracle oracle, const Tally& tally) {
  if (oracle == Oracle::kService) return tally_value(tally, "service_judged_s") > 0;
  return oracle != Oracle::kS3Model || tally_value(tally, "objects") > 0;
}

}  // namespace

uint64_t faults_for(const Mutant& mutant, const Tally& tally) {
  return mutant.needs.empty() ? 1 : tally_value(tally, mutant.needs);
}

void SeedChoice::add(const RunResult& clean, uint64_t visits) {
  if (visits == 0) return;
  const bool judged = std::ranges::any_of(
      mutant_->oracles, [&](Oracle oracle) { return oracle_applies_to_run(oracle, clean.tally); });
  const auto faults = static_cast<double>(judged ? faults_for(*mutant_, clean.tally) : 0);
  // Scores the seed per simulated event, since longer runs have higher counts but also cost more.
  untried_.push_back({.seed = clean.seed,
                      .promise = std::sqrt(faults * static_cast<double>(visits)) /
                                 static_cast<double>(clean.events + 1)});
}

// Alternates between the best-scoring seed and the earliest seed with a positive score, since the
// best seeds may all be of a kind that cannot show the bug.
std::optional<uint64_t> SeedChoice::take(bool more_will_come) {
  if (untried_.empty()) return std::nullopt;
  auto chosen =
      std::ranges::find_if(untried_, [](const SeedCandidate& one) { return one.promise > 0; });
  if (chosen == untried_.end()) {
    if (more_will_come && ++waits_ % kWaitsForPromise != 0) return std::nullopt;
    chosen = untried_.begin();
  } else if (taken_ % 2 == 0) {
    chosen = std::ranges::max_element(untried_, {}, &SeedCandidate::promise);
  }
  ++taken_;
  const uint64_t seed = chosen->seed;
  untried_.erase(chosen);
  return seed;
}

}  // namespace dogfs::sim
