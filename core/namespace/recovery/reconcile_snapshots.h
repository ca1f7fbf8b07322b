#pragma once
// Tree snapshots in a forced recovery. A snapshot survives if every group still has it: each then
// has its own rows of that moment, whatever it has lost since. Reconciling the current rows is a
// change like any other, and saves old rows.

#include <string>
#include <vector>

#include "core/namespace/recovery/unreconciled_rows.h"

namespace dogfs::metadata {

// `groups` are sorted, and own `slots`. Before reconcile_blocks(): adds the records, and says which
// blocks to hold. Returns a sentence for each snapshot that is lost.
std::vector<std::string> gather_snapshots(const std::vector<const Tables*>& groups,
                                          UnreconciledRows& rows);
// Adds the groups' old rows, which snapshots need, to the reconciled tables `whole`.
void add_old_rows(const std::vector<const Tables*>& groups, const std::vector<SlotRange>& slots,
                  Tables& whole);

}  // namespace dogfs::metadata
