#pragma once
// The oracle of quotas in a partitioned cluster: the groups must never be able to exceed a quota
// together. It is cheap enough for every log entry. Pure.

#include <vector>

#include "core/base/error.h"
#include "core/namespace/store/tables.h"

namespace dogfs::sim {

// Returns kCorrupt if a directory's usage plus the groups' credits (their shares of the unused
// quota) exceed its quota. Checks nothing while a group has locks: a transaction may be half
// applied.
Result<> check_quota_credits(const std::vector<const metadata::Tables*>& groups);

}  // namespace dogfs::sim
