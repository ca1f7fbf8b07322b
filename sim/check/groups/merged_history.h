#pragma once
// Converts the per-group log positions in a history to indexes of the merged log, so that the
// oracles for a single log can check that history. Pure.

#include "sim/check/groups/merged_log.h"
#include "sim/check/history.h"

namespace dogfs::sim {

// A change is placed at its log entry. A read is placed at the entry that it was answered from, or
// at the merged index that was reached when it began, whichever is later. Position 0 (none) is
// unchanged.
//
// Reports kLinearizability for a position that is in no log, and for a read that missed an entry of
// its group that was committed before it began. Reports kExactlyOnce for an operation that was
// applied under two request ids. `log` must be finished.
History merge_history(History history, const MergedLog& log, Violations& violations);

}  // namespace dogfs::sim
