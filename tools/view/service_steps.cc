#include "tools/view/service_steps.h"

#include <algorithm>
#include <cmath>

#include "tools/view/lane_layout.h"

namespace dogfs::tool {
namespace {

constexpr int64_t kServiceStepsMax = 128;
constexpr int64_t kServiceStepsMin = 32;
constexpr int64_t kOperationsOfStep = 5;

// Returns a percentile of sorted values, by the nearest-rank method.
Duration sorted_percentile(const std::vector<Duration>& sorted, size_t percent) {
  return sorted[(sorted.size() * percent + 99) / 100 - 1];
}

}  // namespace

ServiceSteps service_in_steps(const sim::Recording& recording, Instant until) {
  std::vector<const sim::Recording::Span*> ended;
  for (const auto& span : recording.spans())
    if (span.kind == SpanKind::kOperation && span.time.until <= until &&
        !recording.nodes()[span.node].ends_with("checker"))
      ended.push_back(&span);
  const int64_t wanted = std::clamp<int64_t>(std::ssize(ended) / kOperationsOfStep,
                                             kServiceStepsMin, kServiceStepsMax);
  const Duration least = std::max<Duration>(1us, until.time_since_epoch() / wanted);
  const Duration length(std::llround(round_number_from(static_cast<double>(least.count()))));
  const auto number_of = [&](Instant at) {
    return static_cast<size_t>(at.time_since_epoch() / length);
  };
  std::vector<ServiceSteps::Step> steps(number_of(until) + 1);
  std::vector<std::vector<Duration>> latencies(steps.size());
  for (const auto* span : ended) {
    const size_t number = number_of(span->time.until);
    ServiceSteps::Step& step = steps[number];
    if (span->outcome == sim::Outcome::kDone || span->declined) {
      ++(span->declined ? step.declined : step.done);
      latencies[number].push_back(span->time.until - span->time.from);
    } else {
      ++(span->outcome == sim::Outcome::kRefused ? step.refused : step.unknown);
    }
  }
  for (size_t i = 0; i < steps.size(); ++i) {
    if (latencies[i].empty()) continue;
    std::ranges::sort(latencies[i]);
    steps[i].median = sorted_percentile(latencies[i], 50);
    steps[i].p99 = sorted_percentile(latencies[i], 99);
  }
  return {length, std::move(steps)};
}

std::vector<sim::Interval> fault_windows(const sim::Recording& recording) {
  std::vector<sim::Interval> faults;
  for (const auto& span : recording.spans())
    if (span.kind == SpanKind::kFault)
      faults.push_back({span.time.from, end_of(recording, span.time)});
  std::ranges::sort(faults, {}, &sim::Interval::from);
  std::vector<sim::Interval> windows;
  for (const sim::Interval& fault : faults) {
    if (windows.empty() || windows.back().until < fault.from) windows.push_back(fault);
    windows.back().until = std::max(windows.back().until, fault.until);
  }
  return windows;
}

double round_number_from(double least) {
  const double power = std::pow(10, std::floor(std::log10(least)));
  for (const double factor : {1, 2, 5})
    if (factor * power >= least) return factor * power;
  return 10 * power;
}

}  // namespace dogfs::tool
