#include "core/namespace/store/trash_names.h"

#include <algorithm>
#include <charconv>

#include "core/base/limits.h"
#include "core/namespace/store/access/features.h"
#include "core/namespace/store/access/id_allocation.h"
#include "core/namespace/store/groups/shared_marks.h"
#include "core/namespace/store/groups/step_size.h"
#include "core/namespace/store/hidden_names.h"

namespace dogfs::metadata {
namespace {

constexpr uint64_t kClocksApartSecondsMax = 3600;  // the largest skew of groups' trash clocks

bool has_stamped_names(LocalRows rows, InodeId trash) {
  const SharedDirectory* mark = rows.shared(trash);
  return mark != nullptr && mark->naming == NameSlotMapping::kStamped;
}

// Makes a trash name's stamp that places it in the removed inode's slot. Removals of one path still
// sort correctly, as a path changes groups only by a transaction, which advances both clocks.
TrashStamp stamp_with_slot(const Tables& tables, uint64_t order, InodeId trash, InodeId removed) {
  const SlotRange own = tables.local().slots();
  const uint16_t slot = own.contains(slot_of(removed)) ? slot_of(removed).value : own.first;
  const uint64_t latest = tables.store().own().settings().trash_clock + kClocksApartSecondsMax;
  for (;; ++order) {  // skip stamps that imported entries already use
    const TrashStamp stamp{std::min(stamp_clock(tables), latest),
                           kStampWithSlot | order << 16 | slot};
    const std::string text = fmt::format("{:0{}x}-{:x}", stamp.clock, kClockDigits, stamp.index);
    const auto other = tables.local().first_held_entry(trash, text);
    if (!other || !other->name.starts_with(text)) return stamp;
  }
}

}  // namespace

std::optional<uint64_t> clock_of(std::string_view name) {
  if (name.find_first_not_of(kHex) != kClockDigits || name[kClockDigits] != '-') {
    return std::nullopt;
  }
  uint64_t clock = 0;
  std::from_chars(name.data(), name.data() + kClockDigits, clock, 16);
  return clock;
}

bool trash_needs_spreading(const Tables& tables) {
  if (!shares_work(tables) || tables.local().slots().group() != kRootGroup ||
      tables.settings().settings.trash_seconds == 0 || tables.settings().importing)
    return false;
  const auto trash = tables.dentry(kRootDirectory, kTrashName);
  if (!trash) return true;
  if (trash->kind != EntryKind::kDirectory) return false;
  const SharedDirectory* mark = tables.local().shared(trash->id);
  return mark == nullptr || mark->naming == NameSlotMapping::kAtHome;
}

// Partitions a trash from before kLocalGroupsVersion among the metadata groups. Existing entries
// stay where they are. A trash that a split has already hashed over slots is left alone.
void spread_trash(Tables& tables, InodeId trash) {
  const SharedDirectory* mark = tables.unguarded().shared(trash);
  if (mark != nullptr && mark->naming != NameSlotMapping::kAtHome) return;
  replace_mark(
      tables, trash,
      {.scope = {}, .named_in = slot_of(kRootDirectory), .naming = NameSlotMapping::kStamped});
  tables.store().put_row(key::dentry(kRootDirectory, kTrashName),
                         encode(*tables.dentry(kRootDirectory, kTrashName), kRootDirectory));
}

uint64_t stamp_clock(const Tables& tables) {
  return std::max(tables.settings().trash_clock, tables.local().group().traces.value.stamp_floor);
}

void raise_stamp_clock(Tables& tables, uint64_t clock) {
  clock = std::min(clock, tables.settings().trash_clock + kClocksApartSecondsMax);
  if (clock <= stamp_clock(tables)) return;
  GroupRow row = tables.local().group();
  row.traces.value.stamp_floor = clock;
  tables.put(row);
}

std::optional<NamedDentry> next_to_expire(const Tables& tables, InodeId trash,
                                          std::string_view after) {
  if (!has_stamped_names(tables.local(), trash)) return tables.next_entry(trash, after);
  const auto entry = tables.local().first_own_entry(trash, std::string(after) + '\0');
  if (!entry || is_hidden_name(entry->name)) return std::nullopt;
  return NamedDentry{entry->name, *tables.dentry(trash, entry->name)};
}

// Trash names must sort in order of removal, but each metadata group has its own log and clock. So
// if one group keeps the whole trash, the index comes from a counter above all log indexes, and the
// clock is raised to that of the latest entry.
TrashStamp next_trash_stamp(Tables& tables, LogIndex index, uint64_t order, InodeId trash,
                            InodeId removed) {
  constexpr uint64_t kAboveLogIndexes = uint64_t{1} << 47;
  TrashStamp stamp{tables.settings().trash_clock, index.value};
  if (!tables.local().partitioned()) return stamp;
  if (shares_work(tables)) spread_trash(tables, trash);
  if (has_stamped_names(tables.unguarded(), trash))
    return stamp_with_slot(tables, order, trash, removed);
  stamp.index = kAboveLogIndexes + counter_of(allocate_inode(tables, slot_of(trash)));
  for (;;) {
    const auto later =
        tables.next_entry(trash, fmt::format("{:0{}x}", stamp.clock + 1, kClockDigits));
    const auto clock = later ? clock_of(later->name) : std::nullopt;
    // A name that a user made, or that predates an import, may have any clock value.
    if (!clock || *clock - stamp.clock > kClocksApartSecondsMax) return stamp;
    stamp.clock = *clock;
  }
}

// A transaction carries the rows of the files in one log entry, so their size bounds its step.
size_t trash_step(const Tables& tables, const std::vector<NamedDentry>& due) {
  const size_t most = std::min(due.size(), limits::kTrashStepMax);
  if (!tables.local().partitioned()) return most;
  size_t count = 0;
  for (size_t bytes = 0; count < most; ++count) {
    const DentryRow& entry = due[count].dentry;
    bytes += kTransactionRowBytes;
    if (entry.kind == EntryKind::kFile) bytes += encode(*tables.file(entry.file())).size();
    if (count > 0 && bytes > kTransactionStepBytes) break;
  }
  return count;
}

}  // namespace dogfs::metadata
