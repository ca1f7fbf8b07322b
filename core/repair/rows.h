#pragma once
// Scans the rows of all blocks in pages of a few thousand, so that the caller can yield between
// pages. Pure; rows may change between two pages.

#include <functional>

#include "core/base/ids.h"
#include "core/namespace/state_machine.h"
#include "core/namespace/store/row_budget.h"
#include "core/namespace/store/schema.h"

namespace dogfs::repair {

using VisitBlock = std::function<void(BlockId block, const metadata::BlockRow& row)>;

// Visits blocks after `after`, in the order of their ids. Returns the last id visited, for the next
// page; 0: there are no more up to `last`. Each call makes progress, even without a budget.
BlockId visit_blocks(const metadata::StateMachine& state, BlockId after,
                     const metadata::RowBudget& budget, const VisitBlock& visit,
                     BlockId last = BlockId(UINT64_MAX));

// Whether this is an open block for small files that no file uses yet, so losing it is harmless.
bool is_unused_pack(const metadata::StateMachine& state, BlockId block,
                    const metadata::BlockRow& row);

}  // namespace dogfs::repair
