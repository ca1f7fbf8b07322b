#include "sim/check/service/progress.h"

#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "sim/check/service/series.h"

namespace dogfs::sim {
namespace {

std::string_view kind_of_clients(const Sample& sample) {
  if (sample.kind.starts_with("s3_")) return "the S3 clients";
  if (sample.kind.starts_with("mount_")) return "the mounts";
  if (sample.kind.starts_with("open_")) return "the readers of open files";
  return sample.kind.starts_with("append") ? "the appenders" : "the native clients";
}

// Whether nothing failed in the gap, and for most of it no change was in flight. A client that is
// stuck in a read, such as the open before a write, is not idle either.
bool clients_were_idle(std::span<const Sample> samples, TimeWindow gap) {
  const Duration half = (gap.until - gap.from) / 2;
  Duration busy{};
  for (const Sample& sample : samples) {
    if (sample.began >= gap.until || sample.ended <= gap.from) continue;
    const Duration overlap = std::min(sample.ended, gap.until) - std::max(sample.began, gap.from);
    if (sample.failed() || overlap >= half) return false;
    if (sample.changes) busy += overlap;
  }
  return busy < half;
}

// Whether the cluster caused this gap between writes, rather than clients that rarely write: one
// operation, or a series of failures, took over half of the gap or more than `longest`.
bool were_kept_waiting(std::span<const Sample> samples, TimeWindow gap, Duration longest) {
  TimeWindow failing{.from = gap.until, .until = gap.from};
  Duration slowest{};
  for (const Sample& sample : samples) {
    const TimeWindow part{std::max(sample.began, gap.from), std::min(sample.ended, gap.until)};
    if (part.until < part.from) continue;
    slowest = std::max(slowest, part.until - part.from);
    if (sample.failed())
      failing = {std::min(failing.from, part.from), std::max(failing.until, part.until)};
  }
  return std::max(slowest, failing.until - failing.from) >
         std::min(longest, (gap.until - gap.from) / 2);
}

std::vector<TimeWindow> write_gaps(std::span<const Sample> samples, Instant until,
                                   Duration longest) {
  std::vector<Instant> ends = {until, until};
  for (const Sample& sample : samples) {
    ends.front() = std::min(ends.front(), sample.began);
    if (sample.changes && sample.end == Sample::End::kDone && sample.ended <= until)
      ends.push_back(sample.ended);
  }
  std::ranges::sort(ends);
  std::vector<TimeWindow> gaps;
  for (size_t i = 1; i < ends.size(); ++i)
    if (ends[i] - ends[i - 1] > longest) gaps.push_back({ends[i - 1], ends[i]});
  return gaps;
}

}  // namespace

void check_operations(std::span<const Sample> samples, uint64_t least, Violations& violations) {
  const auto done = std::ranges::count(samples, Sample::End::kDone, &Sample::end);
  if (static_cast<uint64_t>(done) >= least) return;
  violations.add({.oracle = Oracle::kLiveness,
                  .expectation = "operations_min",
                  .limit = std::to_string(least)},
                 "only {} operations were done", done);
}

void check_write_gap(std::span<const Sample> samples, Instant load_ends, Duration longest,
                     Violations& violations) {
  if (std::ranges::none_of(samples, &Sample::changes))
    return violations.add({.oracle = Oracle::kSituation, .expectation = "write_gap_max"},
                          "nothing was judged: no client asked for a change");
  const auto report = [&](TimeWindow gap, std::string_view remark) {
    violations.add({.oracle = Oracle::kLiveness,
                    .when = gap.from + longest,
                    .expectation = "write_gap_max",
                    .limit = limit_text(longest)},
                   "no change was done for {} ms, until {} ms{}", to_ms(gap.until - gap.from),
                   to_ms(gap.until.time_since_epoch()), remark);
  };
  const std::vector<TimeWindow> common = write_gaps(samples, load_ends, longest);
  for (const TimeWindow gap : common)
    report(gap, clients_were_idle(samples, gap) ? kFewChangesAsked : "");
  if (!common.empty()) return;

  std::map<std::string_view, std::vector<Sample>> by_kind;
  for (const Sample& sample : samples) by_kind[kind_of_clients(sample)].push_back(sample);
  for (const auto& [clients, own] : by_kind) {
    if (std::ranges::none_of(own, &Sample::changes)) continue;
    const Instant last = std::ranges::max_element(own, {}, &Sample::ended)->ended;
    for (const TimeWindow gap : write_gaps(own, std::min(last, load_ends), longest))
      if (were_kept_waiting(own, gap, longest)) report(gap, fmt::format(", for {}", clients));
  }
}

}  // namespace dogfs::sim
