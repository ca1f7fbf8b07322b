#include "core/namespace/rules/rewriting/mark_owners.h"

#include <cstdint>
#include <optional>

#include "core/namespace/rules/rewriting/marks.h"
#include "core/namespace/store/recoded_generation.h"
#include "core/namespace/store/tables.h"

namespace dogfs::metadata {
namespace {

// Returns nothing, which compares below every speed, if the conversion does not run.
std::optional<uint64_t> speed_of_conversion(const Tables& tables, InodeId directory) {
  const auto row = directory ? tables.directory(directory) : std::nullopt;
  if (!row || !row->conversion) return std::nullopt;
  return row->conversion->bytes_per_second.value_or(UINT64_MAX);
}

// After an import, a mark may restore the strength that the block's files already count on.
bool may_restore_strength(const BlockRow& block) {
  return block.converts_to && !block.marked_by && recoded_in(block.generation) &&
         block.unmarked_policy().is_weaker_than(*block.converts_to);
}

}  // namespace

InodeId owner_of_mark(const Tables& tables, InodeId conversion, const BlockRow& before,
                      const BlockRow& after) {
  if (!after.converts_to || after.is_deferred() || may_restore_strength(before)) return {};
  if (after.converts_to != before.converts_to || before.marked_by == conversion) return conversion;
  return speed_of_conversion(tables, conversion) > speed_of_conversion(tables, before.marked_by)
             ? conversion
             : before.marked_by;
}

// No file counts on an owned mark: a file's row is raised only after its blocks.
Response apply(Tables& tables, const EntryContext&, const WithdrawMarks& operation) {
  if (!operation.conversion || speed_of_conversion(tables, operation.conversion)) return Done{};
  for (const BlockId id : operation.blocks) {
    auto block = tables.block(id);
    if (!block || block->is_garbage() || block->marked_by != operation.conversion) continue;
    block->marked_by = {};
    set_block_mark(tables, *block, block->unmarked_policy(), std::nullopt);
    tables.put(id, *block);
  }
  return Done{};
}

}  // namespace dogfs::metadata
