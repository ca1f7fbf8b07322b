#pragma once
// The oracles of files that several interfaces share (README.md). All report as kFileRules, and
// count in `judged` how often each rule applied. Pure.

#include "core/base/time.h"
#include "sim/check/floors.h"
#include "sim/check/mixed/journal.h"
#include "sim/check/mixed/timeline.h"
#include "sim/check/violation.h"

namespace dogfs::sim::mixed {

// The facts of a run that all its workspaces share.
struct SharedRunFacts {
  Timeline trash{0};           // 1: the cluster has a trash
  WallTime wall_start = {};    // the true time when the run began
  Duration clock_error = {};   // no wall clock is ever further from the true time
  Instant calm_from = kNever;  // no step may fail after this time
  bool durable = true;         // the final audit must be able to read every file
};

// One order of the steps must explain all names and bytes that clients found.
void check_contents(const Journal& journal, Tally& judged, Violations& violations);
// The effect of each isolated step must obey the settings of its directory.
void check_effects(const Journal& journal, const SharedRunFacts& surroundings, Tally& judged,
                   Violations& violations);
// Quotas, versions, retention and ETags must hold at all times, also in races.
void check_lasting_rules(const Journal& journal, Tally& judged, Violations& violations);

}  // namespace dogfs::sim::mixed
