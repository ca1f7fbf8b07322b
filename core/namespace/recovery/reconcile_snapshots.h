#pragma once
// Directory snapshots in a forced recovery. A snapshot survives if every metadata group still knows
// it, because each group then has its rows as of that snapshot. Repairs of current rows preserve
// the previous values for snapshots, like any other change.

#include <string>
#include <vector>

#include "core/namespace/recovery/unreconciled_rows.h"

namespace dogfs::metadata {

// Adds the surviving snapshots to `rows`, and notes the blocks that they may need. Call it before
// reconcile_blocks(). Returns a sentence for each snapshot that is lost.
std::vector<std::string> gather_snapshots(const std::vector<const Tables*>& groups,
                                          UnreconciledRows& rows);
// Adds the metadata groups' old rows, which snapshots need, to the reconciled tables `whole`.
void add_old_rows(const std::vector<const Tables*>& groups, const std::vector<SlotRange>& slots,
                  Tables& whole);

}  // namespace dogfs::metadata
