#pragma once
// Scale: how much smaller and faster the copy of a rehearsal is than its cluster (README.md). Pure.
// It converts bytes, rates and times between the two.

#include <cstdint>

#include "sim/rehearsal/rehearsal.h"

namespace dogfs::sim {

struct Scale {
  static constexpr uint64_t kShardBytes = 16 << 10;
  // The time from a server's last heartbeat until it counts as dead.
  static constexpr Duration kDeadAfter = 15s;

  // Sets `data` to a first estimate, from the number of shards that each server should get.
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
