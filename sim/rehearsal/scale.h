#pragma once
// Scale: how much smaller and faster the copy of a rehearsal is than its cluster (README.md). Pure.
// It converts bytes, rates and times between the two.

#include <cstdint>

#include "sim/rehearsal/rehearsal.h"

namespace dogfs::sim {

struct Scale {
  static constexpr uint64_t kShardBytes = 16 << 10;
  // From a server's last word until it counts as dead.
  static constexpr Duration kDeadAfter = 15s;

  // `data` is a first guess, from the shards that each server is meant to get.
  explicit Scale(const Rehearsal& rehearsal);

  uint64_t simulated_bytes(uint64_t real_bytes) const;
  uint64_t simulated_rate(uint64_t real_bytes_per_second) const;
  // The real time from the beginning of the step until so long after it in the copy.
  Duration real_time(Duration simulated) const;

  uint64_t blocks = 0;
  double data = 1;
  double time = 1;
  Duration rebuild_after{};  // of the copy

 private:
  bool loses_ = false;
  Duration wait_left_out_{};
};

}  // namespace dogfs::sim
