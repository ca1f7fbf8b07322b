#include "tools/staging/duty_cycle.h"

#include <algorithm>
#include <utility>

#include "core/base/time.h"
#include "tools/staging/staged_cluster.h"

namespace dogfs::tool {
namespace {

// The stop-and-continue period. Far below an election timeout, so the server seems slow, not dead.
constexpr Duration kDutyPeriod = 20ms;
constexpr Duration kDutyTurnMin = 1ms;

}  // namespace

DutyCycle::DutyCycle(StagedCluster& cluster, std::string server, uint64_t factor)
    : cluster_(cluster),
      server_(std::move(server)),
      thread_([this, factor](const std::stop_token& stop) { outcome_ = cycle(stop, factor); }) {}

Result<void> DutyCycle::stop() {
  thread_.request_stop();
  thread_.join();
  return outcome_;
}

Result<void> DutyCycle::cycle(const std::stop_token& stop, uint64_t factor) {
  const auto parts = static_cast<int64_t>(factor);
  const Duration turn = std::max(kDutyPeriod / parts, kDutyTurnMin);
  while (!stop.stop_requested()) {
    TRY_VOID(cluster_.pause(server_));
    std::this_thread::sleep_for(turn * (parts - 1));
    TRY_VOID(cluster_.resume(server_));
    std::this_thread::sleep_for(turn);
  }
  return {};
}

}  // namespace dogfs::tool
