#pragma once
// run_scenario: one run from its first event to the verdict. A function of the scenario and the
// seed: the result of two calls is equal, trace hash included, in every build and process.
//
// Phases: the cluster forms; clients load it while faults are injected; the faults end and the load
// goes on; the load ends and everything must settle within a bound; every acknowledged file is
// read; the oracles check the result. A run that stops making progress ends by its bound on events.

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "core/base/time.h"
#include "sim/check/floors.h"
#include "sim/check/service/service_table.h"
#include "sim/check/violation.h"
#include "sim/run/scenario/scenario.h"
#include "sim/world/trace.h"

namespace dogfs::sim {

class Recording;
class World;

// From the time `at`, a run makes different random choices than its seed would.
struct Divergence {
  Instant at;
  uint64_t variant = 1;  // selects the alternative random stream; must not be 0
  bool calm = false;     // if set, no further fault begins, and clients and operators stop
};

struct RunOptions {
  Trace::Sink trace;  // gets every line of the run, if given
  LogLevel trace_level = LogLevel::kInfo;
  // Violations from an earlier run of the same scenario and seed. The trace marks their times.
  std::vector<Violation> marks = {};
  uint64_t events_max = 60'000'000;
  bool service_table = false;  // fills RunResult::service even without service limits
  // Only the scenario's drill is run, and the options below apply to it instead of the run.
  bool drill_alone = false;
  std::optional<Divergence> divergence = {};
  // Receives the recording when the run ends, or at `recorded_until` if that is sooner.
  std::function<void(Recording&)> recorded = {};
  Instant recorded_until = kNever;
  // Called before the first event of each world, and with null when that world ends.
  std::function<void(World*)> on_world = {};
};

struct RunResult {
  uint64_t seed = 0;
  uint64_t trace_hash = 0;
  uint64_t events = 0;
  Duration simulated{};
  uint64_t operations = 0;  // the number of completed operations
  std::vector<Violation> violations;
  Tally tally;                          // counters of faults, their effects, and cluster events
  std::vector<std::string> last_lines;  // the end of the trace
  ServiceTable service = {};

  bool ok() const { return violations.empty(); }
};

// Whether the violation comes from the drill, which has its own simulation and clock.
bool is_of_drill(const Violation& violation);
Violation of_drill(Violation violation);

RunResult run_scenario(const Scenario& scenario, uint64_t seed, const RunOptions& options);

}  // namespace dogfs::sim
