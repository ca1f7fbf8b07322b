#pragma once
// Changes of a cluster's groups that take several requests to GroupAdmin. Each request may be sent
// twice, so a series that was cut off can be begun again. Every wait is bounded; the errors are
// those of GroupAdmin::change_groups.

#include <functional>

#include "nodes/client/group_admin.h"

namespace dogfs::nodes {

// Repeats the request while the answer is kUnavailable or kUnknown, for up to a minute.
Task<Result<GroupsView>> change_groups_patiently(Env& env, GroupAdmin& admin, GroupsChange change);

// A callback that receives the plan of each group split before the split is made.
using SplitWatcher = std::function<void(const GroupsView& planned)>;

// Splits one group in two or, with `into`, as many as it takes to have so many groups. A dry run
// plans the first split only. kPrecondition: without `into`, there is nothing to split.
Task<Result<void>> split_groups(Env& env, GroupAdmin& admin, GroupsChange change,
                                SplitWatcher watcher);

using GroupsCondition = std::function<bool(const GroupsView&)>;

// Returns once `holds` is true of the groups. kDeadline when it is not within `limit`.
Task<Result<void>> wait_for_groups(Env& env, GroupAdmin& admin, Duration limit,
                                   GroupsCondition holds);

// Every group has a leader, none moves, and none waits to be shrunk after a split.
bool groups_are_settled(const GroupsView& view);

}  // namespace dogfs::nodes
