#pragma once
// ServiceRecord: the operations, faults and elections of a simulated or real run, from which
// service is measured. A plain value: the run fills it when it has ended, and the table and the
// oracle read it.

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "core/base/ids.h"
#include "core/base/time.h"
#include "sim/check/service/sample.h"
#include "sim/check/service/series.h"

namespace dogfs::sim {

// The period in which a fault was active. Simultaneous or flapping faults share one window.
struct FaultWindow {
  std::string name;
  std::vector<Duration> planned;   // the scheduled start time of each fault
  std::optional<TimeWindow> time;  // absent if no fault was injected
};

struct ServiceRecord {
  struct Election {
    GroupId group;
    Instant won;
  };
  std::vector<Sample> samples;
  std::vector<FaultWindow> faults;  // the same list in every run of a scenario
  std::vector<std::string> misses;  // describes each fault that did not go as the scenario says
  std::vector<Election> elections;

  // Returns the start of the first fault, or kNever if none was injected.
  Instant first_fault() const {
    Instant first = kNever;
    for (const FaultWindow& fault : faults)
      if (fault.time) first = std::min(first, fault.time->from);
    return first;
  }
  // Returns the window after the last fault ended, or nothing if none was injected.
  std::optional<TimeWindow> recovery() const {
    std::optional<TimeWindow> after;
    for (const FaultWindow& fault : faults)
      if (fault.time && (!after || after->from < fault.time->until))
        after = TimeWindow{.from = fault.time->until};
    return after;
  }
};

}  // namespace dogfs::sim
