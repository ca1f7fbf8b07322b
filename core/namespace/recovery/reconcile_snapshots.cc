#include "core/namespace/recovery/reconcile_snapshots.h"

#include <algorithm>
#include <map>
#include <optional>
#include <utility>

#include "core/base/check.h"
#include "core/namespace/api/path.h"
#include "core/namespace/store/snapshots/row_history.h"
#include "core/namespace/store/tables.h"

namespace dogfs::metadata {
namespace {

// Finds the group that owns a row. A directory's slot mapping is set once, so any copy is right.
class RecoveredOwners {
 public:
  RecoveredOwners(const std::vector<const Tables*>& groups, const std::vector<SlotRange>& slots)
      : groups_(groups), slots_(slots) {}

  const Tables* owner_of(const key::Parsed& key) {
    const Slot slot = owning_slot(key, is_name_key(key) ? &mark_of(InodeId(key.id)) : nullptr);
    const auto found = std::ranges::lower_bound(slots_, slot.value, {}, &SlotRange::last);
    return groups_[static_cast<size_t>(found - slots_.begin())];
  }

 private:
  const SharedDirectory& mark_of(InodeId directory) {
    const auto [known, is_new] = marks_.try_emplace(directory);
    for (size_t i = 0;
         is_new && i < groups_.size() && known->second.naming == NameSlotMapping::kAtHome; ++i)
      known->second = last_mark(groups_[i]->local().tree(), directory).value_or(SharedDirectory());
    return known->second;
  }

  const std::vector<const Tables*>& groups_;
  const std::vector<SlotRange>& slots_;
  std::map<InodeId, SharedDirectory> marks_;
};

}  // namespace

std::vector<std::string> gather_snapshots(const std::vector<const Tables*>& groups,
                                          UnreconciledRows& rows) {
  std::vector<std::string> lost;
  bool any = false;
  for (const auto& [number, record] : groups.front()->local().snapshots().records) {
    if (!record.directory) continue;
    const auto has_it = [&](const Tables* group) {
      return group->local().snapshots().records.contains(number);
    };
    if (!std::ranges::all_of(groups, has_it)) {
      lost.push_back(fmt::format("snapshot {} of {} is dropped, because a metadata group lost it",
                                 shown(record.name), shown(record.path)));
      continue;
    }
    rows.others[key::tree_snapshot(number)] = encode(record);
    any = true;
  }
  if (!any) return lost;
  for (const auto& [id, block] : rows.blocks)
    if (block.snapshots.moved_until != 0) rows.in_snapshots.insert(id);
  for (const Tables* group : groups) {
    for (const auto& [extent, numbers] : group->local().snapshots().old_extents)
      rows.in_snapshots.insert(extent.block);
    for (Cursor at = group->local().tree().seek(""); at.valid(); at.next()) {
      if (key::tag_of(at.key()) != Tag::kFile || !is_in_snapshots(Tag::kFile, at.value())) continue;
      const FileRow file = *decode<FileRow>(at.value());
      for (const Extent& extent : file.extents) rows.in_snapshots.insert(extent.block);
    }
  }
  return lost;
}

void add_old_rows(const std::vector<const Tables*>& groups, const std::vector<SlotRange>& slots,
                  Tables& whole) {
  const SnapshotNumber newest = whole.local().snapshots().newest();
  if (newest == 0) return;
  RecoveredOwners owners(groups, slots);
  const KeyInterval all = key::all_old_rows();
  for (const Tables* group : groups) {
    for (Cursor at = group->local().tree().seek(all.begin); at.valid() && at.key() < all.end;
         at.next()) {
      const auto [key, number] = key::old_key_of(at.key());
      if (is_tree_row(key::tag_of(key)) && owners.owner_of(*key::parse(key)) == group)
        whole.store().write_old_row(std::string(at.key()),
                                    encode(row_at(group->local(), number, key)));
    }
  }
  const auto save_changes_of = [&](const BTreeView& rows) {
    for (Cursor at = rows.seek(""); at.valid(); at.next()) {
      if (!is_tree_row(key::tag_of(at.key()))) continue;
      const std::string key(at.key());
      const OldRow then = row_at(owners.owner_of(*key::parse(key))->local(), newest, key);
      if (then != row_at(whole.local(), newest, key))
        whole.store().write_old_row(key::old_row(key, newest), encode(then));
    }
  };
  save_changes_of(whole.store().freeze());
  for (const Tables* group : groups) save_changes_of(group->local().tree());
}

}  // namespace dogfs::metadata
