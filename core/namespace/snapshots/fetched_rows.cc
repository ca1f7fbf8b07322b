#include "core/namespace/snapshots/fetched_rows.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "core/namespace/partition/conflict.h"
#include "core/namespace/partition/row_locks.h"
#include "core/namespace/rules/snapshots/records.h"
#include "core/namespace/store/groups/packing.h"
#include "core/namespace/store/row_check.h"
#include "core/namespace/store/snapshots/row_history.h"
#include "core/namespace/store/tables.h"

namespace dogfs::metadata {
namespace {

constexpr size_t kSnapshotRowsBytesMax = 512 * limits::kKiB;
constexpr uint32_t kSnapshotNamesBelow = 4;

class SnapshotRowSender {
 public:
  SnapshotRowSender(const Tables& tables, RowBudget budget)
      : tables_(tables), budget_(budget), out_{tables.local().slots()} {}

  Result<SnapshotRows> send(std::vector<SnapshotRowRequest> wants) && {
    for (SnapshotRowRequest& want : wants) {
      if (!want.slots.meets(out_.slots)) continue;
      TRY_VOID(check(want));
      const bool is_first = out_.rows.empty() && out_.scans.empty();
      if ((!has_capacity() && !is_first) || !serve(want)) out_.left.push_back(std::move(want));
    }
    return std::move(out_);
  }

 private:
  bool has_capacity() const { return budget_.left() && bytes_ < kSnapshotRowsBytesMax; }

  Result<> check(const SnapshotRowRequest& want) const {
    const auto& [begin, end] = want.keys;
    const bool is_of_names = std::min(begin.size(), end.size()) > sizeof(uint64_t) &&
                             key::tag_of(begin) == Tag::kDentry && begin <= end &&
                             end <= key::all_of(key::id_of(begin), Tag::kDentry).end;
    if (want.names > 0 ? !is_of_names : !key::parse(begin))
      return fail(Code::kInvalid, "a read of a snapshot asks for a malformed key");
    if (want.snapshot != 0 && !tables_.local().snapshots().records.contains(want.snapshot))
      return fail(no_such_snapshot(want.snapshot));
    if (want.snapshot == 0 && key::tag_of(begin) != Tag::kBlock &&
        catch_conflict([&] { require_readable(tables_, begin); }))
      return fail(Code::kUnavailable, "the bucket's settings are being changed; try again");
    return {};
  }

  // Returns false if the request was served only in part; `want` then describes the rest.
  bool serve(SnapshotRowRequest& want) {
    const std::string& key = want.keys.begin;
    if (want.names > 0) return scan(want);
    add(want.snapshot, key,
        want.snapshot == 0 ? OldRow{std::string(tables_.unguarded().tree().find(key).value_or(""))}
                           : row_at(tables_.unguarded(), want.snapshot, key),
        want.levels);
    return true;
  }

  bool scan(SnapshotRowRequest& want) {
    const auto mark = last_mark(tables_.unguarded().tree(), InodeId(key::id_of(want.keys.begin)));
    SnapshotNameCursor at(tables_, want.snapshot, want.keys, mark ? &*mark : nullptr);
    for (bool goes_on = true; at.valid() && goes_on; at.next()) {
      if (!at.value().empty()) {
        add(want.snapshot, at.key(), {at.value()}, want.levels);
        --want.names;
      }
      goes_on = want.names > 0 && has_capacity();
    }
    const std::string end = at.valid() ? at.key() : want.keys.end;
    out_.scans.push_back({want.snapshot, {std::exchange(want.keys.begin, end), end}});
    return !at.valid() || want.names == 0;
  }

  void add(SnapshotNumber snapshot, const std::string& key, const OldRow& row, uint32_t levels) {
    bytes_ += key.size() + row.value.size() + row.name.size() + sizeof(SnapshotRows::Row);
    out_.rows.push_back({snapshot, key, row});
    if (snapshot == 0 || !row.exists()) return;
    const InodeId id(key::id_of(key));
    if (key::tag_of(key) == Tag::kDirectory) return add_to_directory(snapshot, id, levels);
    if (key::tag_of(key) != Tag::kDentry) return;
    const DentryRow entry = *decode_dentry(row.value, id);
    const std::string named =
        entry.kind == EntryKind::kFile ? key::file(entry.file()) : key::directory(entry.id);
    if (const OldRow held = row_at(tables_.unguarded(), snapshot, named);
        held.exists() && is_reliable_row(tables_.store(), named, held))
      add(snapshot, named, held, levels);
  }

  void add_to_directory(SnapshotNumber snapshot, InodeId id, uint32_t levels) {
    if (const auto mark = last_mark(tables_.unguarded().tree(), id))
      out_.rows.push_back({snapshot, key::shared(id), {pack(*mark)}});
    if (!tables_.local().owns(id)) return;
    add(snapshot, key::times(id), row_at(tables_.unguarded(), snapshot, key::times(id)), 0);
    if (levels == 0 || !has_capacity()) return;
    SnapshotRowRequest below{
        snapshot, {}, key::all_of(id.value, Tag::kDentry), kSnapshotNamesBelow, levels - 1};
    scan(below);
  }

  const Tables& tables_;
  const RowBudget budget_;
  SnapshotRows out_;
  size_t bytes_ = 0;
};

}  // namespace

Result<SnapshotRows> rows_for_snapshot_read(const Tables& tables,
                                            std::vector<SnapshotRowRequest> wants,
                                            RowBudget budget) {
  return SnapshotRowSender(tables, budget).send(std::move(wants));
}

FetchedRows::Group& FetchedRows::learn(SlotRange slots) {
  const auto has_split = [&](const auto& known) {
    return known.second.slots.meets(slots) && known.second.slots != slots;
  };
  if (std::ranges::any_of(groups, has_split)) {
    groups.clear();
    rows.clear();
  }
  return groups.try_emplace(slots.group(), Group{slots}).first->second;
}

Result<> FetchedRows::add(SnapshotRows sent) {
  Group& group = learn(sent.slots);
  for (auto& [snapshot, key, row] : sent.rows) {
    if (row.exists()) TRY_VOID(check_stored_row(key, row.value));
    rows[snapshot].insert_or_assign(std::move(key), std::move(row));
  }
  std::map<SnapshotNumber, std::vector<KeyInterval>> scanned;
  for (auto& [snapshot, keys] : sent.scans) scanned[snapshot].push_back(std::move(keys));
  for (auto& [snapshot, keys] : scanned) group.scanned[snapshot].add(std::move(keys));
  return {};
}

const FetchedRows::Group* FetchedRows::group_of(Slot slot) const {
  const auto behind = groups.upper_bound(GroupId(slot.value));
  if (behind == groups.begin()) return nullptr;
  const Group& candidate = std::prev(behind)->second;
  return candidate.slots.contains(slot) ? &candidate : nullptr;
}

SnapshotNameCursor::SnapshotNameCursor(const Tables& tables, SnapshotNumber snapshot,
                                       const KeyInterval& keys, const SharedDirectory* mark)
    : slots_(tables.local().slots()),
      mark_(mark),
      snapshot_(snapshot),
      end_(keys.end),
      old_end_(key::old_row(keys.end, 0)),
      present_(tables.unguarded().tree().seek(keys.begin)),
      old_(tables.unguarded().tree().seek(key::old_row(keys.begin, 0))) {
  next();
}

void SnapshotNameCursor::next() {
  // Most scans want only the first name, so the cursor advances lazily.
  if (present_.valid() && present_.key() == key_) present_.next();
  const auto has_old = [this] { return old_.valid() && old_.key() < old_end_; };
  key_ = has_old() ? key::old_key_of(old_.key()).key : "";
  value_.clear();
  bool was_changed = valid();
  if (present_.valid() && present_.key() < end_ && (!valid() || present_.key() <= key_)) {
    was_changed = present_.key() == key_;
    key_ = present_.key();
    value_ = present_.value();
  }
  if (was_changed) {
    const std::string wanted = key::old_row(key_, snapshot_);
    for (bool found = false; has_old() && key::is_same_old_key(wanted, old_.key()); old_.next())
      if (old_.key() >= wanted && !std::exchange(found, true))
        value_ = decode<OldRow>(old_.value())->value;
  }
  if (valid() && !slots_.all() && !slots_.contains(owning_slot(*key::parse(key_), mark_)))
    value_.clear();
}

}  // namespace dogfs::metadata
