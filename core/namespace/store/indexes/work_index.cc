#include "core/namespace/store/indexes/work_index.h"

#include "core/namespace/store/stored_rows.h"

namespace dogfs::metadata {

void WorkIndex::account(InodeId directory, const DirectoryRow& row, int sign) {
  if (!row.parent && directory != kRootDirectory) keep_in(detached_, sign, directory);
}

void WorkIndex::account_block(BlockId block, std::string_view value, int sign) {
  if (!peek_append(value)) return;
  const auto row = must_decode<BlockRow>(value);
  if (row.is_garbage()) return;
  if (row.has_log()) keep_in(appends_, sign, block);
  if (!row.append->former.empty()) keep_in(formers_, sign, block);
}

void WorkIndex::account_outbox(const key::Parsed& parsed, int sign) {
  const OutboxKind kind = key::outbox_kind_of(parsed.tail);
  if (kind != OutboxKind::kGarbage) {
    const std::string key =
        key::outbox(slot_of(InodeId(parsed.id)), kind, key::outbox_id_of(parsed.tail));
    sign > 0 ? void(removals_.insert(key)) : void(removals_.erase(key));
    return;
  }
  const Slot slot = slot_of(BlockId(parsed.id));
  uint64_t& count_of_slot = garbage_slots_[slot];
  count(count_of_slot, sign);
  if (count_of_slot == 0) garbage_slots_.erase(slot);
}

}  // namespace dogfs::metadata
