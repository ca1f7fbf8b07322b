#include "sim/check/promise/promised_operations.h"

#include <algorithm>
#include <map>
#include <ranges>

#include "sim/check/linearizability.h"
#include "sim/check/promise/promise.h"

namespace dogfs::sim {
namespace {

// Consecutive failures of one caller's operations with the same needs.
struct FailureStreak {
  Instant began = kNever;
  Instant ended;
  Duration waited{};  // pauses between the operations do not count
};

// Judges the callers that give up before T, and so must repeat their operations.
void check_streaks(const UsabilityRecord& record, PromiseRule& rule,
                   std::vector<const Sample*> samples, Violations& violations) {
  std::ranges::sort(samples, {}, [](const Sample* one) { return std::pair(one->ended, one); });
  std::map<std::pair<uint32_t, Needs>, FailureStreak> streaks;
  for (const Sample* sample : samples) {
    const uint32_t caller = record.id_of(sample->client);
    const Needs needs = needs_of(sample->kind);
    FailureStreak& streak = streaks[{caller, needs}];
    const auto holds_since = [&](Instant began) {
      return rule.promise(caller, needs, began, sample->ended).holds();
    };
    if (!sample->failed() || !holds_since(std::min(streak.began, sample->began))) streak = {};
    if (!sample->failed() || !holds_since(sample->began)) continue;
    streak.began = std::min(streak.began, sample->began);
    streak.waited += sample->ended - std::max(sample->began, streak.ended);
    streak.ended = sample->ended;
    const Duration limit = rule.time_limit(caller, streak.began, streak.ended);
    if (streak.waited <= limit) continue;
    violations.add({.oracle = Oracle::kLiveness, .when = streak.ended, .limit = limit_text(limit)},
                   "all that {} needs was usable, but each attempt of {} from {} ms on failed, for "
                   "{} ms",
                   sample->kind, sample->client, to_ms(streak.began.time_since_epoch()),
                   to_ms(streak.waited));
    streak = {};
  }
}

using Span = std::pair<Instant, Instant>;

// The span that P8 limits. That is the whole operation, or the longest wait of a copy for a step.
// Only the steps of one pass count, so a copy gets no time for beginning again.
Span longest_wait(const Sample& sample, const std::vector<CopyPass>& copies) {
  const auto is_shorter = [](const Span& a, const Span& b) {
    return a.second - a.first < b.second - b.first;
  };
  Span wait{sample.began, sample.ended};
  if (sample.kind != "copy" && sample.kind != "s3_other") return wait;
  for (const CopyPass& pass : copies) {
    if (pass.front() < sample.began || sample.ended < pass.back()) continue;
    Span longest{pass.back(), sample.ended};
    for (Instant before = sample.began; const Instant step : pass)
      longest = std::max(longest, Span(std::exchange(before, step), step), is_shorter);
    wait = std::min(wait, longest, is_shorter);
  }
  return wait;
}

}  // namespace

std::vector<CopyPass> copy_passes(const std::vector<CommittedCommand>& commands) {
  std::map<metadata::FileHandle, CopyPass> passes;
  for (const CommittedCommand& committed : commands)
    if (is_early_copy_step(committed) && committed.when)
      passes[answer_as<metadata::UploadStarted>(committed)->file].push_back(*committed.when);
  const auto all = std::views::values(passes);
  return {all.begin(), all.end()};
}

Tally check_promised_operations(const UsabilityRecord& record, const std::vector<Sample>& samples,
                                const std::vector<std::pair<Instant, Instant>>& faults,
                                Violations& violations, const std::vector<CopyPass>& copies) {
  PromiseRule rule(record);
  uint64_t judged = 0;
  uint64_t judged_by_repeats = 0;
  uint64_t in_faults = 0;
  uint64_t judged_in_faults = 0;
  std::map<std::string_view, uint64_t> excused;
  std::vector<const Sample*> repeatable;
  for (const Sample& sample : samples) {
    const uint32_t caller = record.id_of(sample.client);
    const Promise& promise =
        rule.promise(caller, needs_of(sample.kind), sample.began, sample.ended);
    const bool in_fault = std::ranges::any_of(faults, [&sample](const auto& fault) {
      return fault.first <= sample.began && sample.began < fault.second;
    });
    in_faults += in_fault ? 1 : 0;
    if (promise.needs_repeats || !sample.failed()) repeatable.push_back(&sample);
    if (!promise.holds()) {
      ++excused[promise.depends_on_blocks ? "shards" : promise.broken_need];
      continue;
    }
    ++judged;
    judged_by_repeats += promise.needs_repeats ? 1 : 0;
    judged_in_faults += in_fault ? 1 : 0;
    if (sample.ended - sample.began <= kPromisedTimeMin) continue;
    const auto [began, ended] = longest_wait(sample, copies);
    if (const Duration limit = rule.time_limit(caller, began, ended); ended - began > limit)
      violations.add(
          {.oracle = Oracle::kLiveness, .when = began + limit, .limit = limit_text(limit)},
          "all that it needs was usable, but {} of {}, begun at {} ms, took {} ms", sample.kind,
          sample.client, to_ms(sample.began.time_since_epoch()),
          to_ms(sample.ended - sample.began));
  }
  check_streaks(record, rule, std::move(repeatable), violations);
  Tally figures{{"promise.operations", samples.size()},
                {"promise.judged", judged},
                {"promise.judged_by_repeats", judged_by_repeats},
                {"promise.operations_in_faults", in_faults},
                {"promise.judged_in_faults", judged_in_faults}};
  for (const auto& [need, count] : excused)
    figures[fmt::format("promise.excused_by.{}", need)] = count;
  return figures;
}

std::string PromisedShares::text() const {
  return fmt::format(
      "P8 judged {:.1f} % of the operations, and {:.1f} % of those that began during a fault",
      of_all, during_faults);
}

std::optional<PromisedShares> promised_shares(const Tally& figures) {
  const auto count = [&figures](const char* name) {
    const auto found = figures.find(name);
    return found == figures.end() ? 0.0 : static_cast<double>(found->second);
  };
  if (count("promise.operations") == 0) return std::nullopt;
  return PromisedShares{.of_all = 100 * count("promise.judged") / count("promise.operations"),
                        .during_faults = 100 * count("promise.judged_in_faults") /
                                         std::max(count("promise.operations_in_faults"), 1.0)};
}

}  // namespace dogfs::sim
