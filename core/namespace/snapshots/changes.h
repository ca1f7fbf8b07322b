#pragma once
// The changes between two tree snapshots, from a group's old rows. A page costs the old rows that
// it passes, whatever the size of the tree. Only the names of files that were changed in place need
// a search of their directory, because a file's row need not have its name.

#include "core/namespace/api/queries.h"
#include "core/namespace/snapshots/snapshot_view.h"
#include "core/namespace/store/row_budget.h"

namespace dogfs::metadata {

// `view` shows the earlier snapshot. Returns a Referral if the cursor is in another group.
QueryResponse page_of_changes(SnapshotView& view, const SnapshotChangesQuery& query,
                              RowBudget budget);

}  // namespace dogfs::metadata
