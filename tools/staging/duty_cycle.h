#pragma once
// DutyCycle: a slow processor for a real server. A thread stops and continues the server's process,
// so that it runs for one part in `factor` of the time, in turns of at least a millisecond.

#include <cstdint>
#include <stop_token>
#include <string>
#include <thread>

#include "core/base/error.h"

namespace dogfs::tool {

class StagedCluster;

class DutyCycle {
 public:
  // Throttles the server until stop() or destruction. `cluster` must outlive this object.
  DutyCycle(StagedCluster& cluster, std::string server, uint64_t factor);

  // Lets the server run at full speed again. Call it once. Fails if a signal could not be sent.
  Result<void> stop();

 private:
  Result<void> cycle(const std::stop_token& stop, uint64_t factor);

  StagedCluster& cluster_;
  const std::string server_;
  Result<void> outcome_;
  std::jthread thread_;
};

}  // namespace dogfs::tool
