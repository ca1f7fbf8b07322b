#include "sim/world/disk_model.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"

namespace dogfs::sim {
namespace {

constexpr Duration kUsableSyncMax = std::chrono::milliseconds(25);  // a busy hard disk

}  // namespace

DiskModel::DiskModel(Random random, DiskTiming timing)
    : timing_(timing), timing_random_(random.fork("timing")), fault_random_(random.fork("fault")) {
  CHECK(timing.parallelism > 0 && timing.bytes_per_second > 0);
}

void DiskModel::set_slow_factor(uint32_t factor) {
  CHECK(factor > 0);
  slow_factor_ = factor;
}

DiskModel::Death DiskModel::death_of(std::string_view path) const {
  if (dead_.empty()) return Death::kNone;
  const auto found = dead_.find(path.substr(0, path.find('/')));
  return found == dead_.end() ? Death::kNone : found->second;
}

bool DiskModel::is_troubled(Instant now) const {
  const bool fails_at_random =
      (rates_.read_error | rates_.write_error | rates_.sync_error | rates_.metadata_error |
       rates_.misdirected_write | rates_.shortage) != 0;
  return fails_at_random || syncs_to_fail_ + writes_to_misdirect_ > 0 || any_dead() ||
         sync_time() > kUsableSyncMax || std::max(stalled_until_, slowed_until_) > now;
}

void DiskModel::note_queued_until(Instant end) {
  if (sync_time() > kUsableSyncMax) slowed_until_ = std::max(slowed_until_, end);
}

void DiskModel::stall_until(Instant when) {
  stalled_until_ = when;
  if (changed_) changed_();
}

void DiskModel::set_trap(uint64_t nth, Trap trap) {
  CHECK(nth > 0);
  trap_at_ = operations_ + nth;
  trap_ = std::move(trap);
}

bool DiskModel::take_read_error(std::string_view path) {
  const auto found = read_errors_.find(path);
  if (found == read_errors_.end() || found->second == 0) return false;
  --found->second;
  return true;
}

bool DiskModel::draw_cache_hit(std::string_view path) {
  const auto errors = read_errors_.find(path);
  const bool troubled = slow_factor_ > 1 || trap_ || rates_.read_error > 0 || rates_.shortage > 0 ||
                        is_dead(path) || (errors != read_errors_.end() && errors->second > 0);
  if (troubled || timing_random_.chance(cache_misses_, 100)) return false;
  ++cache_hits_;
  return true;
}

bool DiskModel::draw_eviction() {
  const bool evicted = timing_random_.chance(cache_misses_, 1600);
  sends_.evicted += evicted ? 1 : 0;
  return evicted;
}

bool DiskModel::spring_trap() {
  if (++operations_ != trap_at_ || !trap_) return true;
  ++traps_sprung_;
  return std::exchange(trap_, nullptr)();
}

Duration DiskModel::draw_cost(DiskOperation operation, uint64_t bytes, DiskFaultCounts& counts) {
  if (operation == DiskOperation::kRead) ++reads_;
  const bool syncs =
      operation == DiskOperation::kSync || operation == DiskOperation::kSyncDirectory;
  Duration cost = syncs ? timing_.sync : timing_.access;
  cost += Duration(static_cast<int64_t>(bytes * 1'000'000'000 / timing_.bytes_per_second));
  // Up to half as much again: concurrent operations overtake each other.
  cost += Duration(
      static_cast<int64_t>(timing_random_.below(static_cast<uint64_t>(cost.count()) / 2 + 1)));
  if (slow_factor_ > 1) counts.take_effect(DiskFault::kSlow);
  return cost * slow_factor_;
}

DiskModel::Fate DiskModel::draw_fate(DiskOperation operation) {
  const auto hits = [this](uint32_t rate) {
    return rate > 0 && fault_random_.chance(rate, 1'000'000);
  };
  if (operation != DiskOperation::kSync && hits(rates_.shortage))
    return {.happens = false, .refused = true};
  if (operation == DiskOperation::kSync && syncs_to_fail_ > 0) {
    --syncs_to_fail_;
    ++syncs_failed_;
    return {.happens = false};
  }
  if (operation == DiskOperation::kWrite && writes_to_misdirect_ > 0) {
    --writes_to_misdirect_;
    ++writes_misdirected_;
    return {.misdirected = true};
  }
  switch (operation) {
    case DiskOperation::kRead: return {.happens = !hits(rates_.read_error)};
    case DiskOperation::kSync: return {.happens = !hits(rates_.sync_error)};
    case DiskOperation::kWrite:
      if (hits(rates_.write_error)) return {.happens = false};
      return {.misdirected = hits(rates_.misdirected_write)};
    default: return {.happens = !hits(rates_.metadata_error)};
  }
}

}  // namespace dogfs::sim
