#pragma once
// The steps of a restore that store no bytes (README.md). Each checks everything and then writes,
// and a repeated step changes nothing.

#include "core/namespace/rules/entry_context.h"
#include "core/namespace/store/tables.h"

namespace dogfs::metadata {

Response apply(Tables& tables, const EntryContext& entry, const RestoreEntry& operation);

}  // namespace dogfs::metadata
