#pragma once
// Opens a file for appends: finds or makes the file, and places its append block. open_logs.h and
// conversions.h have the rest of that block's life, which api/operations/appends.h draws.

#include "core/namespace/api/commands.h"
#include "core/namespace/rules/entry_context.h"
#include "core/namespace/store/tables.h"

namespace dogfs::metadata {

Response apply(Tables& tables, const EntryContext& entry, const OpenAppend& operation);

}  // namespace dogfs::metadata
