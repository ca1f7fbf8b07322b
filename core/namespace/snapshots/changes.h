#pragma once
// Lists the changes between two directory snapshots, from the row versions preserved for them. A
// page costs only the versions that it visits, whatever the size of the tree. Only files changed in
// place need a search of their directory, because a file's row may not store its name.

#include "core/namespace/api/queries.h"
#include "core/namespace/snapshots/snapshot_view.h"
#include "core/namespace/store/row_budget.h"

namespace dogfs::metadata {

// Lists a page of changes since the snapshot in `view`, or redirects to the cursor's group.
QueryResponse page_of_changes(SnapshotView& view, const SnapshotChangesQuery& query,
                              RowBudget budget);

}  // namespace dogfs::metadata
