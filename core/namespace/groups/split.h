#pragma once
// The split of a group's tables in place: the rows of the upper slots become the state of a new
// group. Directories and files that end up on both sides are marked as shared, and both halves keep
// them. Both halves also keep the sessions.

#include <cstdint>

#include "core/base/error.h"
#include "core/base/ids.h"

namespace dogfs::metadata {

class Tables;

// kPrecondition, with the reason, if the group cannot be split at this slot now.
Result<> check_split(const Tables& tables, Slot at);

// Takes as long as a restore of the tables. The new group's rows wait in Tables::split_off().
void split_tables(Tables& tables, Slot at, uint64_t stripe_names);

}  // namespace dogfs::metadata
