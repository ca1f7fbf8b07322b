#pragma once
// Joins the rows of all groups into one state, for exports and for checks. Pure functions. The
// joined state is a copy, and costs time and memory for each row.

#include <vector>

#include "core/base/error.h"
#include "core/namespace/store/btree.h"
#include "core/namespace/store/groups/group_rows.h"
#include "core/namespace/store/tables.h"

namespace dogfs::metadata {

// The rows of one group, after applying the decided outcomes that it still waits for.
BTree rows_after_decisions(const Tables& group, const std::vector<const Tables*>& groups);

// Whether the group of these slots owns the row. `rows` supplies the marks of shared directories.
bool is_owned(const BTreeView& rows, SlotRange slots, const key::Parsed& key);

// The groups must be a consistent snapshot. The outcomes of decided transactions count, even where
// they are not installed yet. The settings, the cluster map and the sessions are the root group's.
Tables join_groups(const std::vector<const Tables*>& groups);

// kCorrupt, with the first violation: the groups cover the slots exactly; each group holds exactly
// the rows that the marks give it, with equal values; its sums are those of its rows.
Result<> check_groups(const std::vector<const Tables*>& groups);

}  // namespace dogfs::metadata
