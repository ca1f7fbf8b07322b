#pragma once
// WriteInode: a change of bytes and attributes in place. It checks everything and then writes.
// README.md has its rules for bytes, quotas and versions.

#include "core/namespace/rules/entry_context.h"
#include "core/namespace/store/tables.h"

namespace dogfs::metadata {

Response apply(Tables& tables, const EntryContext& entry, const WriteInode& operation);

}  // namespace dogfs::metadata
