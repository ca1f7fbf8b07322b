#include "core/namespace/store/indexes/group_index.h"

#include "core/namespace/store/groups/holding_groups.h"
#include "core/namespace/store/stored_rows.h"

namespace dogfs::metadata {

void GroupIndex::become_overlay_of(const GroupIndex& own) {
  group_ = own.group_;
  is_overlay_ = true;
}

const SharedDirectory* GroupIndex::shared(InodeId directory) const {
  const auto found = shared_directories_.find(directory);
  return found == shared_directories_.end() ? nullptr : &found->second;
}

bool GroupIndex::has_names_at_home(InodeId directory) const {
  const SharedDirectory* mark = shared(directory);
  return mark == nullptr || mark->naming == NameSlotMapping::kAtHome;
}

bool GroupIndex::is_striped(InodeId directory) const {
  const SharedDirectory* mark = shared(directory);
  return mark != nullptr && mark->naming == NameSlotMapping::kStriped;
}

SlotRange GroupIndex::slots_of_tree(InodeId directory) const {
  const SharedDirectory* mark = shared(directory);
  return mark != nullptr ? mark->scope : SlotRange::of(slot_of(directory));
}

bool GroupIndex::counts_row(const key::Parsed& key) const {
  if (counts_all() || (key.tag != Tag::kFile && key.tag != Tag::kDirectory)) return true;
  return group_.slots.contains(owning_slot(key, nullptr));
}

bool GroupIndex::counts_name(InodeId directory, std::string_view name) const {
  if (counts_all()) return true;
  return group_.slots.contains(slot_of_name(directory, shared(directory), name));
}

bool GroupIndex::counts_name_of(InodeId directory) const {
  const SharedDirectory* mark = counts_all() ? nullptr : shared(directory);
  return mark == nullptr || group_.slots.contains(mark->named_in);
}

SlotRow GroupIndex::slot(Slot slot) const {
  const auto found = slots_.find(slot);
  return found == slots_.end() ? SlotRow() : found->second;
}

// Slots of other groups are assumed to have free ids, so that their counters need not be fetched.
bool GroupIndex::has_inodes(Slot slot, uint64_t count) const {
  const auto found = slots_.find(slot);
  return found == slots_.end() || found->second.next_inode + count <= kSlotCounterEnd;
}

bool GroupIndex::has_blocks(Slot slot, size_t count) const {
  const auto found = slots_.find(slot);
  return found == slots_.end() || found->second.next_block + count <= kSlotCounterEnd;
}

uint64_t GroupIndex::blocks_given_out() const {
  uint64_t blocks = 0;
  for (const auto& [number, row] : slots_) blocks += row.next_block - 1;
  return blocks;
}

void GroupIndex::account(const key::Parsed& parsed, std::string_view value, int sign) {
  const auto note = [sign](auto& all, const auto& id, const auto& read) {
    sign > 0 ? void(all.insert_or_assign(id, read())) : void(all.erase(id));
  };
  if (parsed.tag == Tag::kGroup) {
    if (sign > 0) group_ = must_unpack<GroupRow>(value);
  } else if (parsed.tag == Tag::kLock) {
    note(locks_, key::transaction_of(parsed.tail), [&] { return must_unpack<LockRow>(value); });
  } else if (parsed.tag == Tag::kDecision) {
    keep_in(decisions_, sign, key::transaction_of(parsed.tail));
  } else if (parsed.tail.empty()) {
    note(shared_directories_, InodeId(parsed.id),
         [&] { return must_unpack<SharedDirectory>(value); });
  } else {
    count(shared_files_, sign);
  }
}

void GroupIndex::account_slot(Slot slot, std::string_view value, int sign) {
  if (sign > 0) slots_[slot] = must_decode<SlotRow>(value);
  if (sign < 0) slots_.erase(slot);
}

}  // namespace dogfs::metadata
