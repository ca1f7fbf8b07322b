#include "sim/check/service/series.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <tuple>
#include <utility>

namespace dogfs::sim {
namespace {

double seconds_of(TimeWindow window) {
  return std::chrono::duration<double>(window.until - window.from).count();
}

// Computes the percentile by the nearest-rank method.
Duration percentile_of(const std::vector<Duration>& sorted, size_t percent) {
  return sorted[(sorted.size() * percent + 99) / 100 - 1];
}

}  // namespace

bool ServiceMeasure::can_be_compared_with(const ServiceMeasure& other) const {
  return served >= kTellingCount && rate * seconds_of(other.window) >= kTellingCount;
}

Series::Series(std::span<const Sample> samples, Selection selection, Instant first_fault)
    : first_fault_(first_fault) {
  for (const Sample& sample : samples) {
    if (!selection.kind.empty() && sample.kind != selection.kind) continue;
    if (!selection.client.empty() && sample.client != selection.client) continue;
    entries_.push_back({&sample, false});
    worked_ = {std::min(worked_.from, sample.began), std::max(worked_.until, sample.ended)};
  }
  std::ranges::sort(entries_, {}, [](const Entry& entry) {
    return std::tie(entry.sample->client, entry.sample->ended, entry.sample);
  });
  for (auto first = entries_.begin(); first != entries_.end();) {
    std::map<std::string_view, bool> failing;  // whether each kind of operation last failed
    auto next = first;
    for (; next != entries_.end() && next->sample->client == first->sample->client; ++next) {
      const Sample& sample = *next->sample;
      if (sample.end != Sample::End::kDeclined) failing[sample.kind] = sample.failed();
      next->served = !failing[sample.kind];
    }
    add_pauses({first, next});
    first = next;
  }
}

// Scans the entries backwards. A pause ends when the client is served, or gives up for good. It
// begins when the client was served before, or else when it next asked.
void Series::add_pauses(std::span<const Entry> of_client) {
  Instant asked = kNever;
  Instant ends = of_client.back().sample->ended;
  for (size_t i = of_client.size(); i-- > 0;) {
    const Sample& sample = *of_client[i].sample;
    if (of_client[i].served) {
      if (asked != kNever) pauses_.push_back({std::max(asked, sample.ended), ends});
      ends = sample.ended;
    }
    asked = std::min(asked, sample.began);
  }
  pauses_.push_back({asked, ends});
}

std::optional<ServiceMeasure> Series::measure(TimeWindow window) const {
  const Instant seen_until = window.until <= first_fault_ ? first_fault_ : kNever;
  window = {std::max(window.from, worked_.from), std::min(window.until, worked_.until)};
  if (window.until <= window.from) return std::nullopt;
  ServiceMeasure found{.window = window};
  std::vector<Duration> latencies;
  for (const auto& [sample, served] : entries_) {
    if (sample->ended <= window.from || sample->began >= window.until) continue;
    if (sample->ended > seen_until) continue;
    found.served += served && sample->ended <= window.until ? 1 : 0;
    found.refused += sample->end == Sample::End::kRefused ? 1 : 0;
    found.unknown += sample->end == Sample::End::kUnknown ? 1 : 0;
    if (sample->end == Sample::End::kDone || sample->end == Sample::End::kAnswered)
      latencies.push_back(sample->ended - sample->began);
  }
  found.rate = static_cast<double>(found.served) / seconds_of(window);
  std::ranges::sort(latencies);
  if (!latencies.empty()) {
    found.median = percentile_of(latencies, 50);
    found.p99 = percentile_of(latencies, 99);
  }
  for (const TimeWindow& pause : pauses_) {
    const Instant began = std::max(pause.from, window.from);
    const Duration length = std::min(pause.until, seen_until) - began;
    if (began >= window.until || length <= found.pause) continue;
    found.pause = length;
    found.pause_began = began;
  }
  return found;
}

}  // namespace dogfs::sim
