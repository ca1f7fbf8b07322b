#pragma once
// run_scenario: one run from its first event to the verdict. A function of the scenario and the
// seed: the result of two calls is equal, trace hash included, in every build and process.
//
// Phases: the cluster forms; clients load it while faults come; the faults end and the load goes
// on; the load ends and everything must settle within a bound; every acknowledged file is read;
// the oracles judge. A run that stops making progress ends by its bound on events.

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

// From this moment on a run makes other random choices than its seed would.
struct Divergence {
  Instant at;
  uint64_t variant = 1;  // not 0
  bool calm = false;     // also: no further fault begins, and clients and operators stop
};

struct RunOptions {
  Trace::Sink trace;  // gets every line of the run, if given
  LogLevel trace_level = LogLevel::kInfo;
  // Of an earlier run of the same scenario and seed: the trace marks the moment of each.
  std::vector<Violation> marks = {};
  uint64_t events_max = 60'000'000;
  bool service_table = false;  // also without limits of service, the result gets the table
  // Only the scenario's drill is run, and the options below apply to it instead of the run.
  bool drill_alone = false;
  std::optional<Divergence> divergence = {};
  // Gets what happened: when the run has ended, or at `recorded_until` if that is sooner.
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
  uint64_t operations = 0;  // that were done
  std::vector<Violation> violations;
  Tally tally;                          // faults, their effects, and what the cluster went through
  std::vector<std::string> last_lines;  // of the trace
  ServiceTable service = {};

  bool ok() const { return violations.empty(); }
};

// The drill has a world and a time of its own.
bool is_of_drill(const Violation& violation);
Violation of_drill(Violation violation);

RunResult run_scenario(const Scenario& scenario, uint64_t seed, const RunOptions& options);

}  // namespace dogfs::sim
