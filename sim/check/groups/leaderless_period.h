#pragma once
// Checks that every metadata group with a healthy majority has a leader between faults. The
// availability oracle (../availability.h) probes only the group of one path. Pure.

#include <vector>

#include "core/base/ids.h"
#include "core/base/time.h"
#include "sim/check/availability.h"
#include "sim/check/violation.h"

namespace dogfs::sim {

// A time in which no member of the group acted as its leader.
struct LeaderlessPeriod {
  GroupId group;
  Instant from, until;
};

// Reports kLiveness for each leaderless period that lasts more than `elected_within` between two
// disturbances, while every majority is healthy.
void check_leaderless(const std::vector<Disturbance>& disturbances,
                      const std::vector<LeaderlessPeriod>& times, Duration elected_within,
                      Violations& violations);

}  // namespace dogfs::sim
