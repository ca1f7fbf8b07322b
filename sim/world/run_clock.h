#pragma once
// RunClock: the time since a run began, shared by all participants. It is virtual in the simulator,
// and the machine's time when the servers are real.

#include "core/base/time.h"

namespace dogfs::sim {

class RunClock {
 public:
  virtual ~RunClock() = default;
  virtual Instant now() const = 0;
};

}  // namespace dogfs::sim
