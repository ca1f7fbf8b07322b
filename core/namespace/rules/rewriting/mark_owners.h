#pragma once
// From cluster version 19 on, a block's mark belongs to a conversion. The block is recoded at that
// conversion's rate, and the mark is withdrawn if the conversion ends first. A mark without an
// owner is never withdrawn.

#include "core/namespace/api/commands.h"
#include "core/namespace/rules/entry_context.h"
#include "core/namespace/store/schema.h"

namespace dogfs::metadata {

class Tables;

// The owner of a block's mark after `conversion` has visited the block, and has changed its row
// from `before` to `after`. Of the conversions that wait for a block, the fastest owns the mark.
InodeId owner_of_mark(const Tables& tables, InodeId conversion, const BlockRow& before,
                      const BlockRow& after);

Response apply(Tables& tables, const EntryContext& entry, const WithdrawMarks& operation);

}  // namespace dogfs::metadata
