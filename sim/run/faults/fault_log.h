#pragma once
// FaultLog: when the faults of a scenario really began and ended, in the simulator or on real
// servers. It sorts them into the windows of the table of service, and names those that missed.

#include <cstddef>
#include <vector>

#include "core/base/time.h"
#include "sim/check/service/service_record.h"
#include "sim/run/scenario/scenario.h"

namespace dogfs::sim {

class FaultLog {
 public:
  // The scenario outlives this.
  explicit FaultLog(const Scenario& scenario) : scenario_(scenario) {}

  // A fault of the scenario has struck one victim. Returns the number of the strike.
  size_t begin(const Fault& fault, Instant now);
  // A strike that ends when it began is one of a moment. One that never ends lasts.
  void end(size_t strike, Instant now) { strikes_.at(strike).time.until = now; }
  void had_no_effect(size_t strike) { strikes_.at(strike).effect = false; }
  bool empty() const { return strikes_.empty(); }

  // Sets `faults` and `misses`.
  void describe_in(ServiceRecord& record) const;

 private:
  struct Strike {
    Fault fault;
    TimeWindow time;
    bool effect = true;
  };
  TimeWindow window_of(const Strike& strike) const;
  void add(const Fault& fault, FaultWindow& window, ServiceRecord& record) const;

  const Scenario& scenario_;
  std::vector<Strike> strikes_;
};

}  // namespace dogfs::sim
