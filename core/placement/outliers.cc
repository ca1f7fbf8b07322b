#include "core/placement/outliers.h"

#include <algorithm>
#include <cstddef>
#include <vector>

namespace dogfs::placement {
namespace {

constexpr Duration kReportHoldsFor = std::chrono::seconds(3);
constexpr Duration kUsualHoldsFor = std::chrono::seconds(60);
constexpr Duration kRelapseWithin = std::chrono::minutes(10);
constexpr size_t kComparedMin = 3;  // a disk or link needs two peers for comparison

}  // namespace

void Outliers::hear(Subject subject, const Report& report, Instant now) {
  const auto [entry, is_new] = records_.try_emplace(subject);
  Record& record = entry->second;
  if (is_new) record.slow = report.called_slow;
  if (now - record.heard > kReportHoldsFor) record.contrary_since.reset();
  if (is_new || now - record.heard > kReportHoldsFor || report.latency >= limit())
    record.within_limit_since = now;
  record.latency = report.latency;
  record.heard = now;
  ++record.reports;
}

void Outliers::forget(const std::function<bool(Subject)>& is_gone) {
  std::erase_if(records_, [&](const auto& entry) { return is_gone(entry.first); });
}

bool Outliers::slow(Subject subject) const {
  const auto known = records_.find(subject);
  return known != records_.end() && known->second.slow;
}

bool Outliers::watched(Subject subject) const {
  const auto known = records_.find(subject);
  return known != records_.end() && (known->second.slow || known->second.latency >= limit());
}

Duration Outliers::limit() const {
  const Duration usual = std::max(usual_, usual_min_);
  return std::max(kFactor * usual, usual + kMargin);
}

// Updates the median latency of the healthy disks or links. Returns whether there are enough of
// them to mark an outlier as slow.
bool Outliers::compare_peers(Instant now) {
  std::vector<Duration> latencies;
  for (const auto& [subject, record] : records_)
    if (!record.slow && record.latency && now - record.heard <= kReportHoldsFor)
      latencies.push_back(*record.latency);
  if (latencies.size() + 1 < kComparedMin) return false;
  const auto median = latencies.begin() + std::ssize(latencies) / 2;
  std::ranges::nth_element(latencies, median);
  usual_ = *median;
  compared_ = now;
  return latencies.size() >= kComparedMin;
}

// How long the reports have contradicted the subject's slow or healthy state; zero if too few.
Duration Outliers::contrary_for(Record& record, bool contrary) {
  if (!contrary) {
    record.contrary_since.reset();
    return {};
  }
  if (!record.contrary_since) {
    record.contrary_since = record.heard;
    record.contrary_report = record.reports;
  }
  if (record.reports - record.contrary_report + 1 < kReportsMin) return {};
  return record.heard - *record.contrary_since;
}

void Outliers::mark_slow(Record& record, Instant now) {
  const bool relapse = record.released && now - *record.released < kRelapseWithin;
  record.healthy_after =
      relapse ? std::min(2 * record.healthy_after, kHealthyAfterMax) : kHealthyAfterMin;
  record.slow = true;
  record.contrary_since.reset();
}

void Outliers::update_verdicts(Instant now) {
  const bool comparable = compare_peers(now);
  const bool usual_is_old = !compared_ || now - *compared_ > kUsualHoldsFor;
  auto slow_count = static_cast<size_t>(
      std::ranges::count_if(records_, [](const auto& entry) { return entry.second.slow; }));
  wants_peers_ = false;
  for (auto& [subject, record] : records_) {
    if (now - record.heard > kReportHoldsFor) continue;
    const Duration latency = record.latency.value_or(Duration());
    wants_peers_ |= record.slow ? usual_is_old : latency >= kMargin;
    if (record.slow) {
      const bool sound = contrary_for(record, 2 * latency < limit()) >= record.healthy_after ||
                         record.heard - record.within_limit_since > kHealthyAfterMax;
      if (!sound) continue;
      record.slow = false;
      record.contrary_since.reset();
      record.released = now;
    } else if (contrary_for(record, comparable && latency >= limit()) >= kSlowAfter &&
               2 * (slow_count + 1) < records_.size()) {
      mark_slow(record, now);
      ++slow_count;
    }
  }
}

}  // namespace dogfs::placement
