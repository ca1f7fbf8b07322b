#pragma once
// ProgramClock: the wall time of the real programs that use a simulated cluster, against which the
// gateway checks signatures. That is the machine's time, unless the dates of signed requests show
// that a test has frozen or moved its clock. Owned by a Stage, and used under its lock.

#include <cstdint>
#include <optional>

#include "core/base/time.h"

namespace dogfs::sim {

struct Exchange;

WallTime machine_time();

class ProgramClock {
 public:
  // Updates the clock from the request's signing date. Call it before the gateway gets the request.
  void observe(const Exchange& exchange, WallTime cluster_time);
  WallTime now() const;

 private:
  void set(int64_t seconds);

  std::optional<int64_t> frozen_seconds_;
};

}  // namespace dogfs::sim
