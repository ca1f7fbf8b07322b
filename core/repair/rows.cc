#include "core/repair/rows.h"

#include "core/base/check.h"
#include "core/namespace/store/tables.h"

namespace dogfs::repair {
namespace {

constexpr size_t kOthersMax = 32;

}  // namespace

BlockId visit_blocks(const metadata::StateMachine& state, BlockId after,
                     const metadata::RowBudget& budget, const VisitBlock& visit, BlockId last) {
  if (after >= last) return {};
  const auto& all = state.tables().local().tree();
  const BlockId first = after;
  size_t others = 0;  // consecutive rows that are not block rows
  for (auto at = all.seek(metadata::key::block(BlockId(after.value + 1))); at.valid();) {
    const auto key = metadata::key::parse(at.key());
    CHECK(key.has_value(), "a row has a key that is none");
    const BlockId id(key->id);
    if (id > last) break;
    if (!budget.left() && id != after && after != first) return after;
    after = id;
    if (key->tag == metadata::Tag::kBlock) {
      others = 0;
      const auto row = metadata::decode<metadata::BlockRow>(at.value());
      CHECK(row.has_value(), "{}", row.error());
      visit(id, *row);
    } else if (++others > kOthersMax && key->tag > metadata::Tag::kBlock && id.value < UINT64_MAX) {
      at = all.seek(metadata::key::block(BlockId(id.value + 1)));  // skip this id's other rows
      others = 0;
      continue;
    }
    at.next();
  }
  return {};
}

bool is_unused_pack(const metadata::StateMachine& state, BlockId block,
                    const metadata::BlockRow& row) {
  namespace key = metadata::key;
  if (!row.pack || !row.unsealed()) return false;
  for (auto at = state.tables().local().tree().seek(key::referrer(block, InodeId())); at.valid();
       at.next()) {
    const auto parsed = key::parse(at.key());
    if (!parsed || parsed->id != block.value || parsed->tag != metadata::Tag::kReferrer) break;
    if (key::file_of(parsed->tail) != row.append->file.file) return false;
  }
  return true;
}

}  // namespace dogfs::repair
