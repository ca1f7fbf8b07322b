#include "nodes/metadata/state/group_context.h"

#include "nodes/metadata/state/cluster_clock.h"
#include "nodes/metadata/state/memory_gauge.h"

namespace dogfs::nodes {

WallTime GroupContext::time() const {
  return gauges_.clock != nullptr ? gauges_.clock->stamp() : env_.wall_now();
}

std::optional<WallTime> GroupContext::trusted_time() const {
  return gauges_.clock != nullptr ? gauges_.clock->trusted() : env_.wall_now();
}

MemoryPressure GroupContext::memory_pressure() const {
  if (gauges_.memory == nullptr) return MemoryPressure::kNone;
  return gauges_.memory->pressure(host_.core().configuration());
}

Task<> GroupContext::leadership() {
  while (!leading()) co_await host_.role_changed().wait();
}

}  // namespace dogfs::nodes
