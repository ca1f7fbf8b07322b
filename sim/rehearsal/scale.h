#pragma once
// Scale: converts bytes, rates and times between a real cluster and the smaller, faster copy that a
// rehearsal simulates (README.md). Pure.

#include <cstdint>

#include "sim/rehearsal/rehearsal.h"

namespace dogfs::sim {

struct Scale {
  static constexpr uint64_t kShardBytes = 16 << 10;
  // The time from a server's last heartbeat until it counts as dead.
  static constexpr Duration kDeadAfter = 15s;

  // Estimates the size ratio `data` from the number of shards that each simulated server gets.
  explicit Scale(const Rehearsal& rehearsal);

  uint64_t simulated_bytes(uint64_t real_bytes) const;
  uint64_t simulated_rate(uint64_t real_bytes_per_second) const;
  // Converts a simulated time since the start of the operator's step to the real cluster's time.
  Duration real_time(Duration simulated) const;

  uint64_t blocks = 0;
  double data = 1;
  double time = 1;
  Duration rebuild_after{};  // the rebuild delay in the simulated copy

 private:
  bool loses_ = false;
  Duration wait_left_out_{};
};

}  // namespace dogfs::sim
