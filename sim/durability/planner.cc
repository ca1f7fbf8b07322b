#include "sim/durability/planner.h"

#include <algorithm>
#include <cmath>

#include "core/base/random.h"
#include "core/repair/need.h"

namespace dogfs::sim {
namespace {

constexpr double kBusyShareMax = 0.5;  // of the time; beyond it episodes hardly end
constexpr uint64_t kEpisodesAtOnce = 50'000;
constexpr uint64_t kEpisodesMax = 2'000'000;
constexpr double kErrorWanted = 0.01;  // relative standard errors
constexpr double kErrorMax = 0.3;
constexpr double kForcedShare = 0.8;  // of the draws that go the way towards a loss
constexpr double kRouletteMin = 0.3;
constexpr double kCountedMax = 50;  // a larger share of a cohort is taken as its mean
constexpr double kNormalQuantile = 1.96;

// The margin of a block, by the number of shards that it misses. Below 0 it is lost.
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

class Episodes {
 public:
  Episodes(const DurabilityModel& model, uint64_t seed)
      : model_(model),
        overlap_(model.hardware, model.policy),
        margins_(margins_of(model.policy)),
        failures_per_second_(model.failures_per_disk_year * model.hardware.all_disks() /
                             kSecondsPerYear),
        random_(seed) {}

  double failures_per_second() const { return failures_per_second_; }
  // Summed over the episodes so far: the failures that come while each lasts, after its first.
  double further_failures() const { return further_failures_; }
  double seconds_for_one_disk() {
    const double blocks = model_.blocks * overlap_.chance({}, 0);
    return model_.detection_seconds + rounds_for(blocks) * model_.repair_seconds;
  }

  // One episode's share of the chance of a loss.
  double draw() {
    cohorts_ = {{{}, model_.blocks}};
    weight_ = 1;
    double lost = 0;
    for (uint32_t failures = 1; weight_ > 0; ++failures) {
      lost += fail_disk(static_cast<uint32_t>(random_.below(model_.hardware.all_disks())));
      if (cohorts_.size() == 1 || !await_failure(failures > model_.policy.parity_shards())) break;
    }
    return lost;
  }

 private:
  struct Cohort {
    std::vector<uint32_t> disks;  // on which its blocks miss their shards; the first has none
    double blocks = 0;
  };
  struct Phase {
    int margin = 0;  // of the blocks that are repaired in it; -1: none is
    double blocks = 0;
    double seconds = 0;
    double chance = 0;  // that the next failure comes in it
  };

  // In (0, 1).
  double uniform() { return (static_cast<double>(random_.next() >> 12) + 0.5) * 0x1p-52; }
  int margin_of(const Cohort& cohort) const { return margins_[cohort.disks.size()]; }
  double rounds_for(double blocks) const { return std::max(1.0, blocks / model_.repairs_at_once); }
  static double chance_of_any(double blocks, double each) {
    return each >= 1 ? 1 : -std::expm1(blocks * std::log1p(-each));
  }

  // Binomial, by the gaps between hits. With `at_least_one`, given that there is one.
  double draw_hits(double blocks, double each, bool at_least_one) {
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
    if (any >= kForcedShare) return draw_hits(blocks, each, false);
    const bool hit = uniform() < kForcedShare;
    weight_ *= hit ? any / kForcedShare : (1 - any) / (1 - kForcedShare);
    return hit ? draw_hits(blocks, each, true) : 0;
  }

  // Returns the weighted chance that it loses a block. The episode goes on as if it did not.
  double fail_disk(uint32_t disk) {
    std::vector<double> chances(cohorts_.size());
    double lost = 0;
    for (size_t i = 0; i < cohorts_.size(); ++i) {
      chances[i] = overlap_.chance(cohorts_[i].disks, disk);
      if (margin_of(cohorts_[i]) > 0) continue;
      lost += (1 - lost) * chance_of_any(cohorts_[i].blocks, std::exchange(chances[i], 0));
    }
    const double share = weight_ * lost;
    weight_ *= 1 - lost;
    const auto danger = [&](size_t i) {
      return std::tuple(chances[i] > 0, -margin_of(cohorts_[i]), cohorts_[i].blocks * chances[i]);
    };
    size_t forced = 0;
    for (size_t i = 1; i < chances.size(); ++i) forced = danger(i) > danger(forced) ? i : forced;
    for (size_t i = 0; i < chances.size(); ++i) {
      if (chances[i] == 0) continue;
      const double hits = i == forced ? force_hits(cohorts_[i].blocks, chances[i])
                                      : draw_hits(cohorts_[i].blocks, chances[i], false);
      if (hits == 0) continue;
      cohorts_[i].blocks -= hits;
      cohorts_.push_back({cohorts_[i].disks, hits});
      cohorts_.back().disks.push_back(disk);
    }
    drop_empty();
    return share;
  }

  void drop_empty() {
    std::erase_if(cohorts_,
                  [](const Cohort& each) { return !each.disks.empty() && each.blocks < 1; });
  }

  // The pause, and then the cohorts by margin, the least first.
  std::vector<Phase> plan_repair() {
    std::map<int, double> by_margin;
    for (size_t i = 1; i < cohorts_.size(); ++i)
      by_margin[margin_of(cohorts_[i])] += cohorts_[i].blocks;
    std::vector<Phase> phases = {{.margin = -1, .seconds = model_.detection_seconds}};
    for (const auto& [margin, blocks] : by_margin)
      phases.push_back(
          {margin, blocks, (rounds_for(blocks) - 1 - std::log(uniform())) * model_.repair_seconds});
    double quiet = 1;
    for (Phase& phase : phases) {
      phase.chance = -quiet * std::expm1(-failures_per_second_ * phase.seconds);
      quiet -= phase.chance;
    }
    return phases;
  }

  // Repairs until the next failure, which is made to come in time. False: the episode ends.
  bool await_failure(bool may_end) {
    const std::vector<Phase> phases = plan_repair();
    double in_time = 0;
    for (const Phase& phase : phases) in_time += phase.chance;
    further_failures_ += weight_ * in_time;
    const double goes_on = may_end ? std::max(in_time, kRouletteMin) : 1;
    if (in_time <= 0 || uniform() >= goes_on) return false;
    // The most endangered blocks wait during the first two phases.
    const double urgent = phases[0].chance + phases[1].chance;
    double left = uniform();
    for (size_t i = 0; i < phases.size(); ++i) {
      const double drawn = (1 - kForcedShare) * phases[i].chance / in_time +
                           (i < 2 ? kForcedShare * phases[i].chance / urgent : 0);
      left -= drawn;
      if (left >= 0) continue;
      weight_ *= phases[i].chance / drawn / goes_on;
      const double within = std::expm1(-failures_per_second_ * phases[i].seconds);
      repair(phases[i], -std::log1p(uniform() * within) / failures_per_second_);
      return true;
    }
    return false;
  }

  // All phases before this one, and so many seconds of it.
  void repair(const Phase& phase, double seconds) {
    const double done = std::min(seconds / model_.repair_seconds, rounds_for(phase.blocks) - 1) *
                        model_.repairs_at_once;
    for (size_t i = 1; i < cohorts_.size(); ++i) {
      Cohort& cohort = cohorts_[i];
      if (margin_of(cohort) > phase.margin) continue;
      const double share = margin_of(cohort) < phase.margin ? 1 : done / phase.blocks;
      const double repaired =
          std::min(cohort.blocks, std::floor(cohort.blocks * share + uniform()));
      cohort.blocks -= repaired;
      cohorts_.front().blocks += repaired;
    }
    drop_empty();
  }

  const DurabilityModel& model_;
  Overlap overlap_;
  const std::vector<int> margins_;
  const double failures_per_second_;
  Random random_;
  std::vector<Cohort> cohorts_;
  double weight_ = 1;
  double further_failures_ = 0;
};

}  // namespace

Result<LossEstimate> estimate_loss(const DurabilityModel& model, uint64_t seed) {
  Episodes episodes(model, seed);
  LossEstimate estimate{.repair_seconds = episodes.seconds_for_one_disk()};
  const double busy = episodes.failures_per_second() * estimate.repair_seconds;
  if (busy > kBusyShareMax)
    return fail(Code::kInvalid,
                "with {}, repair would be busy {:.0f} % of the time, and the model holds up to "
                "{:.0f} %; plan for faster repair",
                model.policy.text(), 100 * busy, 100 * kBusyShareMax);
  // The squares of the smallest shares are below what a double holds.
  long double sum = 0;
  long double squares = 0;
  double error = 1;
  while (error > kErrorWanted && estimate.episodes < kEpisodesMax) {
    for (uint64_t i = 0; i < kEpisodesAtOnce; ++i, ++estimate.episodes) {
      const long double share = episodes.draw();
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
