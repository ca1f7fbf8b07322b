#pragma once
// Pins on files that are being read. A pin is an upload without blocks that names another file, so
// it is renewed, abandoned and expired like any lease. A pinned file that loses its name keeps its
// row and its blocks until the last pin ends (drop_file() in rules/blocks/garbage.h).

#include "core/namespace/rules/entry_context.h"
#include "core/namespace/store/tables.h"

namespace dogfs::metadata {

// Whether the group can take one more lease. Each kind has its own limit, so that open files never
// refuse a put.
bool can_add_lease(const Tables& tables, LeaseKind kind);

Response apply(Tables& tables, const EntryContext& entry, const HoldFile& operation);

}  // namespace dogfs::metadata
