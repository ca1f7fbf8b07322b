#pragma once
// Turns the positions that groups named in a history into merged indexes, so that the oracles of a
// single log can judge it. Pure.

#include "sim/check/groups/merged_log.h"
#include "sim/check/history.h"

namespace dogfs::sim {

// A change stands at its entry. A read stands at the entry that it was answered from, or at the
// merged index that was reached when it began, whichever is later. Position 0 stays.
//
// kLinearizability for a position that is in no log, and for a read that missed an entry of its
// group that was committed before it began. kExactlyOnce for an operation that was applied under
// two request ids. `log` has finished.
History merge_history(History history, const MergedLog& log, Violations& violations);

}  // namespace dogfs::sim
