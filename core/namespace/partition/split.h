#pragma once
// The split of a metadata group's tables in place: the rows of the upper slots become the state of
// a new group. Directories and files that end up on both sides are marked as shared, and both
// halves keep them. Both halves also keep the sessions.

#include <cstdint>
#include <map>

#include "core/base/error.h"
#include "core/base/ids.h"
#include "core/namespace/api/slots.h"

namespace dogfs::metadata {

class Tables;

using Stripes = std::map<InodeId, SlotRange>;  // slot ranges of multi-slot directories

// kPrecondition, with the reason, if the metadata group cannot be split at this slot now.
Result<> check_split(const Tables& tables, Slot at);

// Moves the slots from `at` on to a new metadata group, whose rows wait in RowStore::split_off().
// Takes as long as loading the tables. `stripes`: when once-partitioned rows are first split again,
// the directories that must keep their slot ranges.
void split_tables(Tables& tables, Slot at, uint64_t stripe_names, const Stripes& stripes = {});

}  // namespace dogfs::metadata
