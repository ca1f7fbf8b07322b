#include "nodes/metadata/state/memory_gauge.h"

#include <algorithm>
#include <utility>

#include "core/base/limits.h"
#include "core/env/telemetry.h"
#include "nodes/metadata/raft/log_budget.h"

namespace dogfs::nodes {
namespace {

constexpr uint64_t kMemoryOfRowBytes = 8;  // a row's overhead beside its key and value
// Above this usage, the memory of removed rows no longer counts as reusable.
constexpr uint64_t kMemoryExhaustedPercent = 95;
// Memory is measured only at these intervals, since each measurement reads a few kernel files.
constexpr Duration kMeasureScarceMemoryEvery = 20ms;
constexpr Duration kMeasureAmpleMemoryEvery = 1s;
constexpr uint64_t kAmpleMemoryBytes = uint64_t{2048} * limits::kMiB;
constexpr Duration kMemoryReadingHoldsFor = 15s;
// The Raft logs may take one part in so many of the limit.
constexpr uint64_t kLimitPerLogBudget = 8;
constexpr uint64_t kLimitPerLogBudgetUnderPressure = 32;
constexpr Duration kReclaimScarceMemoryEvery = 100ms;
constexpr Duration kReleaseMemoryEvery = 2s;

bool is_memory_exhausted(uint64_t resident_bytes, uint64_t limit_bytes) {
  return resident_bytes >= limit_bytes / 100 * kMemoryExhaustedPercent;
}

MemoryPressure pressure_of_reading(const MemoryReading& reading) {
  if (reading.limit_bytes == 0) return MemoryPressure::kNone;
  const uint64_t percent = reading.needed_bytes * 100 / reading.limit_bytes;
  if (percent >= limits::kMemoryFullPercent) return MemoryPressure::kFull;
  return percent >= limits::kMemoryHighPercent ? MemoryPressure::kHigh : MemoryPressure::kNone;
}

}  // namespace

MemoryGauge::MemoryGauge(Env& env, MetadataGroup& root, HostedGroups& groups, uint64_t limit_bytes,
                         std::function<uint64_t()> table_bytes)
    : env_(env),
      groups_(groups),
      self_(root.host().core().self()),
      limit_bytes_(limit_bytes),
      count_tables_(std::move(table_bytes)) {
  root.gauges().memory = this;
}

uint64_t MemoryGauge::bytes_of(const metadata::Tables& tables) {
  return tables.local().row_bytes() + kMemoryOfRowBytes * tables.local().tree().size();
}

// The allocator may keep the memory of removed rows, so resident memory alone would refuse growth
// for ever. Where nothing is measured, the logs and the largest size of the tables stand for it.
void MemoryGauge::measure() {
  table_bytes_ = count_tables_();
  table_bytes_peak_ = std::max(table_bytes_peak_, table_bytes_);
  MemoryUse use = env_.telemetry() != nullptr ? env_.telemetry()->memory() : MemoryUse();
  const uint64_t held_bytes = table_bytes_ + bytes_of_logs(groups_);
  if (use.bytes == 0) use.bytes = std::max(table_bytes_peak_, held_bytes);
  if (limit_bytes_ > 0 && (use.limit_bytes == 0 || limit_bytes_ < use.limit_bytes))
    use.limit_bytes = limit_bytes_;
  const bool exhausted = is_memory_exhausted(use.bytes, use.limit_bytes);
  const uint64_t reusable = exhausted ? 0 : table_bytes_peak_ - table_bytes_;
  own_ = {.resident_bytes = use.bytes,
          .needed_bytes = std::max(use.bytes - std::min(reusable, use.bytes), held_bytes),
          .limit_bytes = use.limit_bytes};
  const bool ample = use.limit_bytes == 0 || use.bytes + kAmpleMemoryBytes < use.limit_bytes;
  next_measure_ = env_.now() + (ample ? kMeasureAmpleMemoryEvery : kMeasureScarceMemoryEvery);
}

// A server that refuses writes appends and allocates little. So neither the growth of a log nor the
// allocator would ever free its memory.
Task<> MemoryGauge::reclaim(std::function<void()> release) {
  if (env_.telemetry() == nullptr && limit_bytes_ == 0) co_return;
  for (Instant next_release = env_.now();;) {
    co_await env_.sleep_until(std::max(next_measure_, env_.now() + kReclaimScarceMemoryEvery));
    const MemoryReading reading = own();
    if (reading.limit_bytes == 0) continue;
    // Reusable memory counts here: longer logs could otherwise exhaust the resident memory.
    const bool pressed = std::max(reading.resident_bytes, reading.needed_bytes) >=
                         reading.limit_bytes / 100 * limits::kMemoryHighPercent;
    keep_logs_within(groups_, reading.limit_bytes /
                                  (pressed ? kLimitPerLogBudgetUnderPressure : kLimitPerLogBudget));
    if (!pressed || env_.now() < next_release) continue;
    if (release) release();
    // Where nothing is measured, the estimate stands for the allocator, and shrinks in its place.
    if (env_.telemetry() == nullptr &&
        is_memory_exhausted(reading.resident_bytes, reading.limit_bytes))
      table_bytes_peak_ = table_bytes_;
    next_release = env_.now() + kReleaseMemoryEvery;
  }
}

MemoryReading MemoryGauge::own() {
  if (env_.now() >= next_measure_) measure();
  return own_;
}

// Assumes that since its last report, the member's memory has grown as much as this server's.
MemoryReading MemoryGauge::of(const raft::Member& member) {
  if (member == self_) return own();
  const auto found = others_.find(member);
  if (found == others_.end() || env_.now() - found->second.at > kMemoryReadingHoldsFor) return {};
  MemoryReading reading = found->second.reading;
  if (reading.resident_bytes + kAmpleMemoryBytes >= reading.limit_bytes)
    table_bytes_ = count_tables_();
  reading.needed_bytes += table_bytes_ - std::min(table_bytes_, found->second.own_table_bytes);
  return reading;
}

void MemoryGauge::hear(const raft::Member& member, MemoryReading reading) {
  std::erase_if(others_, [this](const auto& other) {
    return env_.now() - other.second.at > kMemoryReadingHoldsFor;
  });
  table_bytes_ = count_tables_();
  others_[member] = {reading, env_.now(), table_bytes_};
}

MemoryPressure MemoryGauge::pressure(const raft::Configuration& group) {
  MemoryPressure most = pressure_of_reading(own());
  for (const auto& [member, heard] : others_)
    if (group.is_voter(member) || std::ranges::count(group.learners, member) > 0)
      most = std::max(most, pressure_of_reading(of(member)));
  return most;
}

void MemoryGauge::describe(Metrics& metrics) {
  metrics.add("dogfs_raft_log_memory_bytes", "Log entries of all groups in memory.",
              bytes_of_logs(groups_));
  metrics.add("dogfs_memory_pressure", "1: no new inline files. 2: only reads and removals.",
              static_cast<uint64_t>(pressure_of_reading(own())));
}

}  // namespace dogfs::nodes
