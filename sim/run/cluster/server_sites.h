#pragma once
// The machine and the zone of each metadata server of a run. Servers with consecutive numbers share
// a machine, and the machines join the zones in turn.

#include <cstdint>
#include <string>

#include <fmt/format.h>

#include "sim/run/scenario/scenario.h"

namespace dogfs::sim {

struct ServerSite {
  std::string machine;
  std::string zone;  // empty if the server declares no zone
};

// Returns the machine and the zone of metadata server `number`, which counts from 1.
inline ServerSite site_of_server(const ClusterShape& shape, uint32_t number) {
  const Partitioning& plan = shape.groups;
  const uint64_t machines = plan.machines == 0 ? shape.metadata : plan.machines;
  const uint64_t machine = (number - 1) * machines / shape.metadata;
  return {.machine = fmt::format("host-{}", machine + 1),
          .zone = plan.zones == 0 ? "" : fmt::format("zone-{}", machine % plan.zones)};
}

}  // namespace dogfs::sim
