#pragma once
// The oracles of files that several interfaces share (README.md). All report as kFileRules, and
// count in `judged` how often each rule applied. Pure.

#include "core/base/time.h"
#include "sim/check/floors.h"
#include "sim/check/mixed/journal.h"
#include "sim/check/mixed/timeline.h"
#include "sim/check/violation.h"

namespace dogfs::sim::mixed {

// The cluster-wide facts that the oracles need to check any journal of a run.
struct SharedRunFacts {
  Timeline trash{0};           // over time, 1 while the cluster's trash is enabled
  WallTime wall_start = {};    // the true time when the run began
  Duration clock_error = {};   // no server's time is further from the true time
  Instant calm_from = kNever;  // no step may fail after this time
  bool durable = true;         // the final audit must be able to read every file
};

// Checks that some serial order of the steps explains all names and bytes that clients saw.
void check_contents(const Journal& journal, Tally& judged, Violations& violations);
// Checks that each step that raced with no other change obeyed the settings of its directory.
void check_effects(const Journal& journal, const SharedRunFacts& surroundings, Tally& judged,
                   Violations& violations);
// Quotas, versions, retention and ETags must hold at all times, also in races.
void check_lasting_rules(const Journal& journal, Tally& judged, Violations& violations);

// Whether the error of this put names a change of encryption that can have come during the put.
bool is_put_during_encryption_change(const Journal& journal, const JournalStep& step);

}  // namespace dogfs::sim::mixed
