#pragma once
// The split of a group's tables in place: the rows of the upper slots become the state of a new
// group. Directories and files that end up on both sides are marked as shared, and both halves keep
// them. Both halves also keep the sessions.

#include <cstdint>
#include <map>

#include "core/base/error.h"
#include "core/base/ids.h"
#include "core/namespace/api/slots.h"

namespace dogfs::metadata {

class Tables;

using Stripes = std::map<InodeId, SlotRange>;  // the slots of each striped directory

// kPrecondition, with the reason, if the group cannot be split at this slot now.
Result<> check_split(const Tables& tables, Slot at);

// Takes as long as a restore of the tables. The new group's rows wait in RowStore::split_off().
// `stripes`: for the first split of rows that were partitioned before, the directories that must
// keep their stripes.
void split_tables(Tables& tables, Slot at, uint64_t stripe_names, const Stripes& stripes = {});

}  // namespace dogfs::metadata
