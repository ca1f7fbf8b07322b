#pragma once
// Divides the unused quota of a directory among the metadata groups that it spans, as credits. A
// group with credit adds names and bytes without coordination. When its credit is too small, a
// transaction checks the exact usage and redistributes the remaining quota, including any space
// that has been freed.

#include <map>
#include <vector>

#include "core/base/error.h"
#include "core/namespace/api/queries.h"
#include "core/namespace/store/groups/group_rows.h"

namespace dogfs::metadata {

class JointView;
class Tables;

// The increase of each usage counter that has grown. A view's counters may have wrapped around.
QuotaCredit growth_between(const Use& before, const Use& after);

// Charges an operation's growth to the quota credits, or redistributes them. Call it after the
// operation. Throws a Conflict if the view lacks rows.
void settle_credits(JointView& view);

// The unused quota that a group's split must divide. Call it before directories are marked shared.
std::map<InodeId, QuotaCredit> credits_to_split(const Tables& tables);
// Divides quota credits between the halves of a split. Call it after shared directories are marked.
void split_credits(Tables& tables, const std::map<InodeId, QuotaCredit>& credits, GroupId upper);

// kCorrupt if credits exceed the unused part of their quota. `joined`: the state of all groups.
Result<> check_credits(const Tables& joined, const std::map<InodeId, QuotaCredit>& totals);

}  // namespace dogfs::metadata
