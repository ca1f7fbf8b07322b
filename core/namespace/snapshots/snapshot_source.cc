#include "core/namespace/snapshots/snapshot_source.h"

#include <algorithm>

#include "core/namespace/partition/conflict.h"
#include "core/namespace/partition/row_locks.h"
#include "core/namespace/store/groups/packing.h"
#include "core/namespace/store/snapshots/row_history.h"
#include "core/namespace/store/tables.h"

namespace dogfs::metadata {
namespace {

// After skipping this many names, a scan fetches even local rows in rounds, to let other work run.
constexpr uint64_t kSkippedNamesPerRun = kRowsPerTurn / 2;
constexpr uint32_t kSnapshotLevelsAhead = 3;
constexpr uint32_t kFirstSnapshotReach = 16;

}  // namespace

SnapshotSource::SnapshotSource(const Tables& own, FetchedRows& fetched)
    : own_(own), fetched_(fetched) {
  fetched_.learn(own.local().slots());
}

uint32_t SnapshotSource::reach() const {
  return kFirstSnapshotReach << 2 * std::min(fetched_.rounds, 3U);
}

void SnapshotSource::want(SnapshotNumber snapshot, SlotRange slots, KeyInterval keys,
                          uint32_t names) {
  wants_.push_back({snapshot, slots, std::move(keys), names, descends_ ? kSnapshotLevelsAhead : 0});
}

const std::string& SnapshotSource::first_unscanned_key(const FetchedRows::Group* group,
                                                       SnapshotNumber snapshot,
                                                       const std::string& begin) {
  const bool has_scanned = group != nullptr && group->scanned.contains(snapshot);
  const KeyInterval* known = has_scanned ? group->scanned.at(snapshot).around(begin) : nullptr;
  // NOLINTNEXTLINE(bugprone-return-const-ref-from-parameter): no caller passes a temporary
  return known != nullptr ? known->end : begin;
}

// A local copy of a row is enough, but only the owning group can say that a row did not exist.
std::optional<OldRow> SnapshotSource::try_row(SnapshotNumber snapshot, const std::string& key) {
  const auto& fetched = fetched_.rows[snapshot];
  if (const auto known = fetched.find(key); known != fetched.end()) return known->second;
  const key::Parsed parsed = *key::parse(key);
  if (snapshot == 0 && parsed.tag != Tag::kBlock) require_readable(own_, key);
  OldRow held = snapshot == 0 ? OldRow{std::string(own_.unguarded().tree().find(key).value_or(""))}
                              : row_at(own_.unguarded(), snapshot, key);
  if (!own_.local().partitioned() || (held.exists() && is_reliable_row(own_.store(), key, held)))
    return held;
  const bool may_be_spread = is_name_key(parsed) && snapshot != 0;
  const Slot owner =
      owning_slot(parsed, may_be_spread ? mark(snapshot, InodeId(parsed.id)) : nullptr);
  if (own_.local().owns_slot(owner) ||
      first_unscanned_key(fetched_.group_of(owner), snapshot, key) != key)
    return held;
  want(snapshot, SlotRange::of(owner), {key, {}}, 0);
  return std::nullopt;
}

OldRow SnapshotSource::row(SnapshotNumber snapshot, const std::string& key) {
  auto found = try_row(snapshot, key);
  if (!found) throw_conflict({});
  return *std::move(found);
}

const SharedDirectory* SnapshotSource::mark(SnapshotNumber snapshot, InodeId directory) {
  if (!own_.local().partitioned()) return nullptr;
  const SharedDirectory* present = own_.unguarded().shared(directory);
  if (present != nullptr || (own_.local().owns(directory) && own_.parent(directory)))
    return present;
  auto known = marks_.find({snapshot, directory});
  if (known == marks_.end()) {
    if (!own_.local().owns(directory)) row(snapshot, key::directory(directory));
    const auto& fetched = fetched_.rows[snapshot];
    const auto sent = fetched.find(key::shared(directory));
    const auto mark = sent != fetched.end() && sent->second.exists()
                          ? *unpack<SharedDirectory>(sent->second.value)
                          : last_mark(own_.unguarded().tree(), directory);
    known = marks_.try_emplace({snapshot, directory}, mark).first;
  }
  return known->second ? &*known->second : nullptr;
}

void SnapshotSource::scan_local_rows(SnapshotNumber snapshot, const KeyInterval& keys,
                                     Name& least) {
  const SlotRange slots = own_.local().slots();
  const std::string& from =
      first_unscanned_key(fetched_.group_of(Slot(slots.first)), snapshot, keys.begin);
  if (from >= least.key) return;
  SnapshotNameCursor at(own_, snapshot, {from, least.key},
                        mark(snapshot, InodeId(key::id_of(keys.begin))));
  for (; at.valid() && at.value().empty(); at.next()) {
    if (++skipped_ <= kSkippedNamesPerRun) continue;
    want(snapshot, slots, {from, keys.end}, reach());
    throw_conflict({});
  }
  if (at.valid()) least = {at.key(), at.value()};
}

std::optional<SnapshotSource::Name> SnapshotSource::first_name(SnapshotNumber snapshot,
                                                               const KeyInterval& keys,
                                                               SlotRange slots) {
  const SharedDirectory* naming = mark(snapshot, InodeId(key::id_of(keys.begin)));
  Name least{keys.end, {}};
  const auto& fetched = fetched_.rows[snapshot];
  for (auto at = fetched.lower_bound(keys.begin); at != fetched.end() && at->first < least.key;
       ++at)
    if (at->second.exists() && slots.contains(owning_slot(*key::parse(at->first), naming)))
      least = {at->first, at->second.value};
  if (slots.meets(own_.local().slots())) scan_local_rows(snapshot, keys, least);

  // Each other metadata group must confirm that it has no name before the smallest name found.
  const size_t wanted = wants_.size();
  for (uint32_t next = slots.first; next <= slots.last;) {
    const Slot slot(static_cast<uint16_t>(next));
    const FetchedRows::Group* group = fetched_.group_of(slot);
    const auto behind = fetched_.groups.upper_bound(GroupId(next));
    next = behind == fetched_.groups.end() ? kSlots : behind->first.value;
    if (group != nullptr) next = uint32_t{group->slots.last} + 1;
    const std::string& from = first_unscanned_key(group, snapshot, keys.begin);
    if (own_.local().owns_slot(slot) || from >= least.key) continue;
    const auto last = static_cast<uint16_t>(std::min<uint32_t>(next - 1, slots.last));
    // Only the scan that blocks the read prefetches many names.
    want(snapshot, {slot.value, last}, {from, keys.end},
         wanted == 0 ? reach() : kFirstSnapshotReach);
  }
  if (wants_.size() > wanted) throw_conflict({});
  if (least.value.empty()) return std::nullopt;
  return least;
}

std::vector<FileHandle> SnapshotSource::span_parents(FileHandle span, SnapshotNumber complete) {
  if (!own_.local().partitioned()) return own_span_parents(own_, span);
  const auto known = fetched_.span_parents.find({span, complete});
  if (known != fetched_.span_parents.end()) return known->second;
  wanted_spans_.emplace(span, complete);
  return {};
}

std::vector<FileHandle> own_span_parents(const Tables& tables, FileHandle span) {
  const auto& all = tables.local().snapshots().span_parents;
  std::vector<FileHandle> parents;
  for (auto at = all.lower_bound({span, {}}); at != all.end() && at->first == span;
       at = all.upper_bound(*at))
    if (tables.local().owns(at->second.file)) parents.push_back(at->second);
  return parents;
}

}  // namespace dogfs::metadata
