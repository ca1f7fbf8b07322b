#include "sim/shrink/shrinker.h"

#include <algorithm>
#include <set>

#include "core/base/digest.h"
#include "sim/run/scenario/format/scenario_json.h"
#include "sim/run/scenario/format/scenario_validator.h"
#include "sim/shrink/reductions.h"

namespace dogfs::sim {
namespace {

// Event budgets for trying a candidate on several seeds, since any change reshuffles a run.
constexpr uint64_t kEventsPerCandidate[] = {60'000, 200'000, 600'000};
constexpr uint64_t kSeedsPerCandidateMax = 24;

// Drops the expectations other than `wanted`, which a smaller run could miss without any bug.
void expect_only(const Violation& wanted, Expectation& expect) {
  expect.operations_min = 0;
  expect.situation.clear();
  if (wanted.expectation != "write_gap_max") expect.write_gap_max.reset();
  if (wanted.oracle != Oracle::kService) expect.service.clear();
  if (wanted.expectation != "elections_max") expect.elections_max.reset();
  if (wanted.expectation != "riskiest_first") expect.riskiest_first = false;
}

class Shrinker {
 public:
  Shrinker(FailingRun failing, CandidateRunner& judge,
           const std::function<void(const FailingRun&)>& shrunk)
      : best_(std::move(failing)), judge_(judge), shrunk_(shrunk) {}

  FailingRun run() {
    for (const uint64_t events : kEventsPerCandidate) {
      events_per_candidate_ = events;
      for (uint64_t before = UINT64_MAX; before != steps_ && !judge_.is_tired();) {
        before = steps_;
        make_round();
      }
    }
    return std::move(best_);
  }

 private:
  // Tries all reductions, first those that make runs cheaper but the failure no less likely.
  void make_round() {
    reduce(end_at_violation);
    remove(kParts);
    reduce(end_at_violation);
    remove(kFaultKinds);
    reduce(end_at_violation);
    reduce(end_sooner);
    remove(kFaults);
    reduce(close_gaps);
    reduce(end_at_violation);
    reduce(lighten_load);
    reduce(fewer_servers);
    remove(kSettings);
    reduce(simplify_faults);
  }

  void reduce(Reduction reduction) {
    sweep([&] { return reduction(best_.capsule.scenario, best_.violation); });
  }

  // Delta debugging: removes all elements at once, then halves, quarters, and at last each alone.
  void remove(const ScenarioRemoval& removal) {
    for (size_t size = removal.things(best_.capsule.scenario, best_.violation).size(); size > 0;
         size = size == 1 ? 0 : (size + 1) / 2)
      sweep([&] { return without_each(removal, size); });
  }

  Candidates without_each(const ScenarioRemoval& removal, size_t size) const {
    const std::vector<std::string> things = removal.things(best_.capsule.scenario, best_.violation);
    Candidates candidates;
    for (auto first = things.begin(); first != things.end();) {
      const auto last = first + std::min(static_cast<ptrdiff_t>(size), things.end() - first);
      candidates.push_back(removal.without(best_.capsule.scenario, {first, last}));
      first = last;
    }
    return candidates;
  }

  // Tries each candidate once. After a success, continues at the same index of the new candidates.
  void sweep(const std::function<Candidates()>& candidates) {
    for (std::optional<size_t> place = 0; place && !judge_.is_tired();)
      place = try_from(*place, candidates());
  }

  std::optional<size_t> try_from(size_t first, Candidates candidates) {
    const uint64_t seeds =
        std::clamp<uint64_t>(events_per_candidate_ / std::max<uint64_t>(best_.result.events, 1), 1,
                             kSeedsPerCandidateMax);
    std::vector<Reproducer> capsules;
    std::vector<std::pair<size_t, uint64_t>> origins;  // each run's candidate index and digest
    for (size_t place = first; place < candidates.size(); ++place) {
      Scenario& candidate = candidates[place];
      if (candidate == best_.capsule.scenario) continue;
      expect_only(best_.violation, candidate.expect);
      if (find_nonsense(candidate)) continue;
      const Digest text = Digest().add(format_scenario(candidate));
      for (uint64_t i = 0; i < seeds; ++i) {
        const uint64_t seed = i == 0 ? best_.capsule.seed : i;
        const uint64_t digest = Digest(text).add(seed).value();
        if (tried_.contains(digest) || (i > 0 && seed == best_.capsule.seed)) continue;
        capsules.push_back({candidate, seed});
        origins.emplace_back(place, digest);
      }
    }
    auto verdict = capsules.empty() ? std::nullopt : judge_.first_failing(capsules, best_);
    if (verdict) origins.resize(verdict->index + 1);
    for (const auto& [place, digest] : origins) tried_.insert(digest);
    if (!verdict) return std::nullopt;
    best_ = std::move(verdict->finding);
    ++steps_;
    shrunk_(best_);
    return origins.back().first;
  }

  FailingRun best_;
  CandidateRunner& judge_;
  const std::function<void(const FailingRun&)>& shrunk_;
  std::set<uint64_t> tried_;
  uint64_t events_per_candidate_ = 0;
  uint64_t steps_ = 0;
};

}  // namespace

uint64_t operations_of(const RunResult& result) {
  const auto found = result.tally.find("client_operations");
  return found == result.tally.end() ? 0 : found->second;
}

FailingRun shrink(FailingRun failing, CandidateRunner& judge,
                  const std::function<void(const FailingRun&)>& shrunk) {
  return Shrinker(std::move(failing), judge, shrunk).run();
}

}  // namespace dogfs::sim
