#pragma once
// Joins the rows of all metadata groups into one state, for exports and for checks. Pure functions.
// The joined state is a copy, and costs time and memory for each row.

#include <vector>

#include "core/base/error.h"
#include "core/namespace/store/btree.h"
#include "core/namespace/store/groups/group_rows.h"
#include "core/namespace/store/tables.h"

namespace dogfs::metadata {

// The rows of one group, plus the writes of committed transactions that have not reached it yet.
BTree rows_after_decisions(const Tables& group, const std::vector<const Tables*>& groups);

// Whether the group of these slots owns the row. `rows` supplies the marks of shared directories.
bool is_owned(const BTreeView& rows, SlotRange slots, const key::Parsed& key);

// Merges a consistent snapshot of all metadata groups, including committed transactions that are
// not installed yet. The settings, the cluster map and the sessions are the root group's.
Tables join_groups(const std::vector<const Tables*>& groups);

// Fails with kCorrupt unless the groups cover all slots exactly once, each group holds exactly the
// rows that it owns or must copy, all copies are equal, and usage totals match the rows.
Result<> check_groups(const std::vector<const Tables*>& groups);

}  // namespace dogfs::metadata
