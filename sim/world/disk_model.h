#pragma once
// DiskModel: how the disk of one host behaves, over all incarnations of its processes: how long
// operations take, which of them fail, and whether the disk answers at all. Whoever plans faults
// turns these knobs; SimDisk obeys them. Bytes and names are DiskImage's affair.

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/random.h"
#include "core/base/time.h"
#include "sim/world/disk_faults.h"

namespace dogfs::sim {

enum class DiskOperation : uint8_t {
  kOpen,
  kRead,
  kWrite,
  kSync,
  kTruncate,
  kSize,
  kRename,
  kRemove,
  kList,
  kMakeDirectory,
  kSyncDirectory,
  kSpace,
};

struct DiskTiming {
  Duration access = std::chrono::microseconds(60);
  Duration sync = std::chrono::microseconds(400);
  uint64_t bytes_per_second = 500'000'000;
  uint32_t parallelism = 8;  // operations under way at the device
};

// Chances per operation, in millionths.
struct DiskFaultRates {
  uint32_t read_error = 0;
  uint32_t write_error = 0;
  uint32_t sync_error = 0;
  uint32_t metadata_error = 0;
  uint32_t misdirected_write = 0;
  uint32_t shortage = 0;  // of the machine: refused, but for syncs of files
};

class DiskModel {
 public:
  // Called when the operation it waits for is about to happen: it may crash the host, fill the
  // disk or do nothing. False fails the operation with EIO.
  using Trap = std::function<bool()>;

  explicit DiskModel(Random random, DiskTiming timing = {});

  void reseed(Random random) {
    timing_random_ = random.fork("timing");
    fault_random_ = random.fork("fault");
  }
  void set_timing(DiskTiming timing) { timing_ = timing; }
  void set_rates(DiskFaultRates rates) { rates_ = rates; }
  // The next so many syncs of files fail; those behind them succeed again.
  void fail_syncs(uint64_t count) { syncs_to_fail_ = count; }
  uint64_t syncs_to_fail() const { return syncs_to_fail_; }
  // The next so many writes reach another place of the disk.
  void misdirect_writes(uint64_t count) { writes_to_misdirect_ = count; }
  // How many did, over all incarnations.
  uint64_t syncs_failed() const { return syncs_failed_; }
  uint64_t writes_to_misdirect() const { return writes_to_misdirect_; }
  uint64_t writes_misdirected() const { return writes_misdirected_; }
  // Each operation takes so many times as long.
  void set_slow_factor(uint32_t factor);
  Duration sync_time() const { return timing_.sync * slow_factor_; }
  // Of a hundred reads, so many do not find their bytes in the machine's memory.
  void set_cache_misses(uint32_t percent) { cache_misses_ = percent; }
  uint64_t cache_hits() const { return cache_hits_; }
  // Of File::can_send(): how often it said yes; how often for a spoiled file; and how often the
  // bytes then left the memory before they were sent.
  struct Sends {
    uint64_t begun = 0;
    uint64_t spoiled = 0;
    uint64_t evicted = 0;
  };
  Sends& sends() { return sends_; }
  // A directory at the root stands for a disk of its own. From now on all operations on files below
  // it fail, or never end, until revive(): the host got another disk.
  void kill_below(std::string directory) { dead_[std::move(directory)] = Death::kErrs; }
  void hang_below(std::string directory) { dead_[std::move(directory)] = Death::kHangs; }
  void revive() { dead_.clear(); }
  bool is_dead(std::string_view path) const { return death_of(path) != Death::kNone; }
  bool hangs(std::string_view path) const { return death_of(path) == Death::kHangs; }
  bool any_dead() const { return !dead_.empty(); }
  // The next reads of this file fail, so many times.
  void fail_reads(std::string path, uint32_t times) { read_errors_[std::move(path)] = times; }
  // Nothing completes before `when` (kNever: a hung disk). An earlier instant ends a stall.
  void stall_until(Instant when);

  // Whether some of its operations would fail, go astray, stall or be slow now.
  bool is_troubled(Instant now) const;
  // An operation keeps the cost with which it was queued, so a backlog outlasts the slowness.
  void note_queued_until(Instant end);

  // Operations that have happened, over all incarnations.
  uint64_t operations() const { return operations_; }
  uint64_t reads() const { return reads_; }
  // Springs at the nth operation from now (1: the next one), once.
  void set_trap(uint64_t nth, Trap trap);
  void fail_nth(uint64_t nth) {
    set_trap(nth, [] { return false; });
  }
  void clear_trap() { trap_ = nullptr; }
  bool trap_is_set() const { return trap_ != nullptr; }
  uint64_t traps_sprung() const { return traps_sprung_; }
  // Called when a process begins an operation, which happens later.
  using Begun = std::function<void(DiskOperation, std::string_view path)>;
  void on_begin(Begun begun) { begun_ = std::move(begun); }

  // For SimDisk.
  void note_begin(DiskOperation operation, std::string_view path) const {
    if (begun_) begun_(operation, path);
  }
  struct Fate {
    bool happens = true;
    bool misdirected = false;
    bool refused = false;  // for a shortage
  };
  const DiskTiming& timing() const { return timing_; }
  Duration draw_cost(DiskOperation operation, uint64_t bytes, DiskFaultCounts& counts);
  Instant stalled_until() const { return stalled_until_; }
  // Counts an operation; false if the trap failed it.
  bool spring_trap();
  Fate draw_fate(DiskOperation operation);
  bool take_read_error(std::string_view path);
  // Whether a read finds its bytes in memory. Never while a fault could meet it on the disk.
  bool draw_cache_hit(std::string_view path);
  // Whether bytes that were in memory a moment ago have left it.
  bool draw_eviction();
  Random& random() { return fault_random_; }
  // The disk under way, which must hear when a stall ends.
  void set_listener(std::function<void()> changed) { changed_ = std::move(changed); }

 private:
  enum class Death : uint8_t { kNone, kErrs, kHangs };
  Death death_of(std::string_view path) const;

  DiskTiming timing_;
  DiskFaultRates rates_;
  uint64_t syncs_to_fail_ = 0, syncs_failed_ = 0;
  uint64_t writes_to_misdirect_ = 0, writes_misdirected_ = 0;
  uint32_t slow_factor_ = 1;
  uint32_t cache_misses_ = 25;
  uint64_t cache_hits_ = 0;
  Sends sends_;
  std::map<std::string, Death, std::less<>> dead_;
  std::map<std::string, uint32_t, std::less<>> read_errors_;  // still to come, by path
  Instant stalled_until_{};
  Instant slowed_until_{};
  uint64_t operations_ = 0;
  uint64_t reads_ = 0;
  uint64_t trap_at_ = 0;
  uint64_t traps_sprung_ = 0;
  Trap trap_;
  Begun begun_;
  std::function<void()> changed_;
  Random timing_random_;
  Random fault_random_;
};

}  // namespace dogfs::sim
