#pragma once
// Reductions: the ways to make a scenario smaller. Each gives candidates, the largest reduction
// first; whether one still fails is for the shrinker to find out. None makes a scenario harsher
// than it was, or the shrinker would end at a cluster that fails with good reason. Pure.

#include <string>
#include <vector>

#include "sim/check/violation.h"
#include "sim/run/scenario/scenario.h"

namespace dogfs::sim {

using Candidates = std::vector<Scenario>;

// `things` lists a scenario's removable elements; `without` removes the given elements.
struct ScenarioRemoval {
  std::vector<std::string> (*things)(const Scenario&, const Violation& wanted);
  Scenario (*without)(const Scenario&, const std::vector<std::string>& things);
};
extern const ScenarioRemoval kParts;  // removes workloads, operators, security, groups or the drill
extern const ScenarioRemoval kFaultKinds;  // removes all faults of one kind and victim
extern const ScenarioRemoval kFaults;
extern const ScenarioRemoval kSettings;  // removes cluster settings, and kinds of operations

using Reduction = Candidates (*)(const Scenario&, const Violation& wanted);
// Ends the scenario soon after the violation. The run is unchanged up to that point.
Candidates end_at_violation(const Scenario& scenario, const Violation& wanted);
Candidates end_sooner(const Scenario& scenario, const Violation& wanted);
// Cuts time out before and between the faults.
Candidates close_gaps(const Scenario& scenario, const Violation& wanted);
Candidates lighten_load(const Scenario& scenario, const Violation& wanted);
Candidates fewer_servers(const Scenario& scenario, const Violation& wanted);
// Replaces faults with simpler faults, and rounds their times.
Candidates simplify_faults(const Scenario& scenario, const Violation& wanted);

}  // namespace dogfs::sim
