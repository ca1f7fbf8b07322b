#include "sim/durability/planner.h"

#include <algorithm>
#include <cmath>
#include <limits>
#include <utility>
#include <vector>

#include "core/base/random.h"
#include "core/repair/repair_need.h"

namespace dogfs::sim {
namespace {

constexpr double kBusyShareMax = 0.5;  // the highest fraction of time that repair may be busy
constexpr uint64_t kEpisodesAtOnce = 50'000;
constexpr uint64_t kEpisodesMax = 2'000'000;
constexpr double kErrorWanted = 0.01;  // sampling stops at this relative standard error
constexpr double kErrorMax = 0.3;
constexpr double kForcedShare = 0.8;  // the fraction of samples biased towards a loss
constexpr double kRouletteMin = 0.3;
constexpr double kCountedMax = 50;  // above this many expected hits, use the mean
constexpr double kNormalQuantile = 1.96;

// Returns the further losses that a block tolerates, by its missing shards. Below 0 it is lost.
std::vector<int> margins_of(const placement::Policy& policy) {
  const placement::ClusterMap map = Hardware{.servers = policy.width()}.map();
  metadata::BlockRow row{.state = metadata::BlockState::kSealed, .policy = policy, .shards = {}};
  for (const auto& [id, node] : map.nodes()) row.shards.push_back({.node = id, .durable = true});
  std::vector<int> margins = {repair::need_of(row, map).margin};
  for (metadata::ShardRow& shard : row.shards) {
    shard.durable = false;
    margins.push_back(repair::need_of(row, map).margin);
  }
  return margins;
}

class FailureEpisodes {
 public:
  FailureEpisodes(const DurabilityModel& model, uint64_t seed)
      : model_(model),
        overlap_(model.hardware, model.policy),
        margins_(margins_of(model.policy)),
        failures_per_second_(model.failures_per_disk_year * model.hardware.all_disks() /
                             kSecondsPerYear),
        random_(seed) {}

  double failures_per_second() const { return failures_per_second_; }
  // The weighted number of sampled disk failures that came before an earlier repair had finished.
  double further_failures() const { return further_failures_; }
  double seconds_for_one_disk() {
    const double blocks = model_.blocks * overlap_.chance({}, 0);
    return model_.detection_seconds + rounds_for(blocks) * model_.repair_seconds;
  }

  // Simulates from one disk failure to full repair. Returns the weighted probability of a loss.
  double sample_episode() {
    state_ = {.cohorts = {{.blocks = model_.blocks}}};
    weight_ = 1;
    double lost = 0;
    for (uint32_t failures = 1; weight_ > 0; ++failures) {
      lost += fail_disk(static_cast<uint32_t>(random_.below(model_.hardware.all_disks())));
      if (state_.cohorts.size() == 1 || !await_failure(failures > model_.policy.parity_shards()))
        break;
    }
    return lost;
  }

 private:
  struct BlockCohort {
    std::vector<uint32_t> disks;  // the failed disks that held these blocks' shards, if any
    std::vector<double> noticed;  // when each disk's failure is detected; ascending
    double blocks = 0;

    // The missing shards that repair knows of.
    ptrdiff_t known(double now) const {
      return std::ranges::upper_bound(noticed, now) - noticed.begin();
    }
  };
  struct State {
    std::vector<BlockCohort> cohorts;
    double now = 0;  // seconds since the first disk failed

    size_t most_missing() const {
      size_t most = 0;
      for (const BlockCohort& cohort : cohorts) most = std::max(most, cohort.disks.size());
      return most;
    }
  };
  // A repair phase. It lasts until its blocks are repaired, or another failure is detected.
  struct Phase {
    ptrdiff_t known = 0;  // missing shards of each block being repaired; 0 if repair is idle
    double blocks = 0;
    double until = 0;
    bool completes = false;  // all the phase's blocks are repaired by `until`
  };
  struct Window {
    double seconds = 0;
    double chance = 0;    // the probability that the next failure falls in this window
    bool urgent = false;  // the blocks with the most missing shards are not repaired yet
  };

  // Returns a uniform random number in (0, 1).
  static double uniform(Random& random) {
    return (static_cast<double>(random.next() >> 12) + 0.5) * 0x1p-52;
  }
  double uniform() { return uniform(random_); }
  int margin_of(const BlockCohort& cohort) const { return margins_[cohort.disks.size()]; }
  double rounds_for(double blocks) const { return std::max(1.0, blocks / model_.repairs_at_once); }
  static double chance_of_any(double blocks, double each) {
    return each >= 1 ? 1 : -std::expm1(blocks * std::log1p(-each));
  }

  // Samples a binomial count by the gaps between hits; with `at_least_one`, conditional on a hit.
  double sample_hits(double blocks, double each, bool at_least_one) {
    if (each >= 1 || each <= 0 || blocks * each > kCountedMax) return std::round(blocks * each);
    const auto gap = [&](double most) {
      return std::floor(std::log1p(-uniform() * most) / std::log1p(-each)) + 1;
    };
    double hits = 0;
    double place = gap(at_least_one ? chance_of_any(blocks, each) : 1);
    while (place <= blocks) {
      ++hits;
      place += gap(1);
    }
    return hits;
  }

  double force_hits(double blocks, double each) {
    const double any = chance_of_any(blocks, each);
    if (any >= kForcedShare) return sample_hits(blocks, each, false);
    const bool hit = uniform() < kForcedShare;
    weight_ *= hit ? any / kForcedShare : (1 - any) / (1 - kForcedShare);
    return hit ? sample_hits(blocks, each, true) : 0;
  }

  // Returns the weighted probability that the failure loses a block, then continues without loss.
  double fail_disk(uint32_t disk) {
    std::vector<BlockCohort>& cohorts = state_.cohorts;
    std::vector<double> chances(cohorts.size());
    double lost = 0;
    for (size_t i = 0; i < cohorts.size(); ++i) {
      chances[i] = overlap_.chance(cohorts[i].disks, disk);
      if (margin_of(cohorts[i]) > 0) continue;
      lost += (1 - lost) * chance_of_any(cohorts[i].blocks, std::exchange(chances[i], 0));
    }
    const double share = weight_ * lost;
    weight_ *= 1 - lost;
    const auto danger = [&](size_t i) {
      return std::tuple(chances[i] > 0, -margin_of(cohorts[i]), cohorts[i].blocks * chances[i]);
    };
    size_t forced = 0;
    for (size_t i = 1; i < chances.size(); ++i) forced = danger(i) > danger(forced) ? i : forced;
    for (size_t i = 0; i < chances.size(); ++i) {
      if (chances[i] == 0) continue;
      const double hits = i == forced ? force_hits(cohorts[i].blocks, chances[i])
                                      : sample_hits(cohorts[i].blocks, chances[i], false);
      if (hits == 0) continue;
      cohorts[i].blocks -= hits;
      BlockCohort hit{cohorts[i].disks, cohorts[i].noticed, hits};
      hit.disks.push_back(disk);
      hit.noticed.push_back(state_.now + model_.detection_seconds);
      cohorts.push_back(std::move(hit));
    }
    drop_empty(state_);
    return share;
  }

  static void drop_empty(State& state) {
    std::erase_if(state.cohorts,
                  [](const BlockCohort& each) { return !each.disks.empty() && each.blocks < 1; });
  }

  // Repair starts with the blocks that have the least known redundancy.
  Phase next_phase(const State& state, Random& random) const {
    Phase phase{.until = std::numeric_limits<double>::infinity()};
    for (const BlockCohort& cohort : state.cohorts) {
      const ptrdiff_t known = cohort.known(state.now);
      if (known < std::ssize(cohort.noticed))
        phase.until = std::min(phase.until, cohort.noticed[static_cast<size_t>(known)]);
      if (known > phase.known) phase.blocks = 0;
      phase.known = std::max(phase.known, known);
      if (known == phase.known) phase.blocks += cohort.blocks;
    }
    if (phase.known == 0) return phase;
    const double rounds = rounds_for(phase.blocks) - 1 - std::log(uniform(random));
    const double repaired_at = state.now + rounds * model_.repair_seconds;
    phase.completes = repaired_at <= phase.until;
    phase.until = std::min(phase.until, repaired_at);
    return phase;
  }

  // A repaired block still misses the shards whose loss nobody has noticed.
  void repair(State& state, const Phase& phase, Random& random) const {
    const double rounds =
        std::min((phase.until - state.now) / model_.repair_seconds, rounds_for(phase.blocks) - 1);
    const double share = phase.completes ? 1 : rounds * model_.repairs_at_once / phase.blocks;
    std::vector<BlockCohort>& cohorts = state.cohorts;
    for (size_t i = 1, count = cohorts.size(); phase.known > 0 && i < count; ++i) {
      BlockCohort& cohort = cohorts[i];
      if (cohort.known(state.now) != phase.known) continue;
      BlockCohort repaired{
          .disks = {cohort.disks.begin() + phase.known, cohort.disks.end()},
          .noticed = {cohort.noticed.begin() + phase.known, cohort.noticed.end()},
          .blocks = std::min(cohort.blocks, std::floor(cohort.blocks * share + uniform(random)))};
      cohort.blocks -= repaired.blocks;
      const auto same = std::ranges::find_if(cohorts, [&](const BlockCohort& other) {
        return other.disks == repaired.disks && other.noticed == repaired.noticed;
      });
      if (same == cohorts.end())
        cohorts.push_back(std::move(repaired));
      else
        same->blocks += repaired.blocks;
    }
    state.now = phase.until;
    drop_empty(state);
  }

  // Returns a time window for each repair phase, assuming that no further disk fails.
  std::vector<Window> predict_repair_windows(State state, Random random) const {
    const size_t most_missing = state.most_missing();
    std::vector<Window> windows;
    for (double quiet = 1; state.cohorts.size() > 1; quiet -= windows.back().chance) {
      const Phase phase = next_phase(state, random);
      const double seconds = phase.until - state.now;
      windows.push_back({seconds, -quiet * std::expm1(-failures_per_second_ * seconds),
                         state.most_missing() == most_missing});
      repair(state, phase, random);
    }
    return windows;
  }

  // Replays predict_repair_windows() with the same random numbers: `phases` whole phases, then
  // `seconds` more.
  void advance(Random random, size_t phases, double seconds) {
    for (size_t i = 0; i < phases; ++i) repair(state_, next_phase(state_, random), random);
    Phase last = next_phase(state_, random);
    last.until = state_.now + seconds;
    last.completes = false;
    repair(state_, last, random);
  }

  // Advances to a next failure, sampled to precede the end of repair. Returns false if none comes.
  bool await_failure(bool may_end) {
    const Random of_repair(random_.next());
    const std::vector<Window> windows = predict_repair_windows(state_, of_repair);
    double in_time = 0;
    double urgent = 0;
    for (const Window& window : windows) {
      in_time += window.chance;
      urgent += window.urgent ? window.chance : 0;
    }
    further_failures_ += weight_ * in_time;
    const double goes_on = may_end ? std::max(in_time, kRouletteMin) : 1;
    if (urgent <= 0 || uniform() >= goes_on) return false;
    double left = uniform();
    for (size_t i = 0; i < windows.size(); ++i) {
      const Window& window = windows[i];
      const double drawn = (1 - kForcedShare) * window.chance / in_time +
                           (window.urgent ? kForcedShare * window.chance / urgent : 0);
      left -= drawn;
      if (left >= 0) continue;
      weight_ *= window.chance / drawn / goes_on;
      const double within = std::expm1(-failures_per_second_ * window.seconds);
      advance(of_repair, i, -std::log1p(uniform() * within) / failures_per_second_);
      return true;
    }
    return false;
  }

  const DurabilityModel& model_;
  Overlap overlap_;
  const std::vector<int> margins_;
  const double failures_per_second_;
  Random random_;
  State state_;
  double weight_ = 1;
  double further_failures_ = 0;
};

}  // namespace

Result<LossEstimate> estimate_loss(const DurabilityModel& model, uint64_t seed) {
  FailureEpisodes episodes(model, seed);
  LossEstimate estimate{.repair_seconds = episodes.seconds_for_one_disk()};
  const double busy = episodes.failures_per_second() * estimate.repair_seconds;
  if (busy > kBusyShareMax)
    return fail(Code::kInvalid,
                "with {}, repair would be busy {:.0f} % of the time, and the model holds up to "
                "{:.0f} %; plan for faster repair",
                model.policy.text(), 100 * busy, 100 * kBusyShareMax);
  // The squares of the smallest probabilities would underflow a double.
  long double sum = 0;
  long double squares = 0;
  double error = 1;
  while (error > kErrorWanted && estimate.episodes < kEpisodesMax) {
    for (uint64_t i = 0; i < kEpisodesAtOnce; ++i, ++estimate.episodes) {
      const long double share = episodes.sample_episode();
      sum += share;
      squares += share * share;
    }
    if (sum > 0)
      error = static_cast<double>(
          std::sqrt(std::max(0.0L, squares / (sum * sum) - 1.0L / estimate.episodes)));
  }
  if (error > kErrorMax)
    return fail(Code::kInvalid,
                "with {}, too few of {} episodes came near a loss to give a figure; a policy with "
                "fewer parity shards gives an upper bound",
                model.policy.text(), estimate.episodes);
  const double failures = static_cast<double>(estimate.episodes) + episodes.further_failures();
  const double losses =
      episodes.failures_per_second() * kSecondsPerYear * static_cast<double>(sum) / failures;
  estimate.yearly = -std::expm1(-losses);
  estimate.low = -std::expm1(-losses * std::exp(-kNormalQuantile * error));
  estimate.high = -std::expm1(-losses * std::exp(kNormalQuantile * error));
  return estimate;
}

}  // namespace dogfs::sim
