#include "core/namespace/rules/snapshots/records.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "core/namespace/api/path.h"
#include "core/namespace/rules/blocks/packs.h"
#include "core/namespace/rules/snapshots/holds.h"
#include "core/namespace/rules/tree/resolve.h"
#include "core/namespace/store/access/features.h"
#include "core/namespace/store/row_check.h"
#include "core/namespace/store/snapshots/row_history.h"
#include "core/namespace/store/tables.h"

namespace dogfs::metadata {
namespace {

constexpr int kSnapshotCounterBits = 32;
constexpr size_t kSnapshotsPerPage = 256;
constexpr size_t kHoldsPerPage = 1024;

// Whether snapshots would see a later value of a file if this old row were erased. That value may
// lie in their trees, and would then keep its blocks.
bool hides_later_file(const Tables& tables, const std::string& old) {
  const OldKey pruned = key::old_key_of(old);
  if (!has_snapshot_references(tables) || key::tag_of(pruned.key) != Tag::kFile) return false;
  const LocalRows own = tables.local();
  const auto served =
      own.snapshots().records.upper_bound(previous_old_row(own, pruned.key, pruned.number));
  if (served == own.snapshots().records.end() || served->first > pruned.number) return false;
  const Cursor later = own.tree().seek(old + '\0');
  return (later.valid() && key::is_same_old_key(old, later.key())) ||
         is_in_snapshots(Tag::kFile, own.tree().find(pruned.key));
}

// Erases a preserved row version. If the row is gone, trailing records of its absence go, too.
void prune_old_row(Tables& tables, const std::string& old) {
  if (!old.starts_with(key::all_old_rows().begin) || !tables.unguarded().tree().find(old)) return;
  if (hides_later_file(tables, old)) return tables.store().put_row(old, encode(OldRow()));
  tables.store().put_row(old, std::nullopt);
  const Cursor later = tables.unguarded().tree().seek(old);
  if (later.valid() && key::is_same_old_key(old, later.key())) return;
  const std::string key = key::old_key_of(old).key;
  if (is_in_snapshots(key::tag_of(key), tables.unguarded().tree().find(key))) return;
  std::vector<std::string> absences;
  for (Cursor at = tables.unguarded().tree().seek(key::old_row(key, 0));
       at.valid() && key::is_same_old_key(old, at.key()); at.next())
    at.value().empty() ? void(absences.emplace_back(at.key())) : absences.clear();
  for (const std::string& absence : absences) tables.store().put_row(absence, std::nullopt);
}

// Erases a snapshot's record, unless this is the root group and the snapshot was completed first.
void forget_tree_snapshot(Tables& tables, SnapshotNumber number) {
  const auto record = tables.local().snapshots().records.find(number);
  if (record == tables.local().snapshots().records.end()) return;
  if (!record->second.directory || !tables.local().owns(kRootDirectory))
    tables.store().put_row(key::tree_snapshot(number), std::nullopt);
}

// Notes the deleted snapshot in later export snapshots, and in incomplete ones that may be exports.
void keep_for_exports(Tables& tables, SnapshotNumber deleted) {
  const auto& records = tables.local().snapshots().records;
  std::vector<TreeSnapshot> exports;
  for (auto at = records.upper_bound(deleted); at != records.end(); ++at)
    if (at->second.origin == SnapshotOrigin::kExport || !at->second.directory)
      exports.push_back(at->second);
  for (TreeSnapshot& record : exports) {
    record.deleted_since.insert(std::ranges::lower_bound(record.deleted_since, deleted), deleted);
    tables.store().put_row(key::tree_snapshot(record.number), encode(record));
  }
}

Response delete_unneeded_snapshot(Tables& tables, const EntryContext& entry,
                                  const TreeSnapshot& record, Deleter deleter) {
  TRY_VOID(check_unneeded(tables, record, deleter, entry.wall));
  if (record.origin != SnapshotOrigin::kExport) keep_for_exports(tables, record.number);
  tables.store().put_row(key::tree_snapshot(record.number), std::nullopt);
  return Done{};
}

}  // namespace

Result<> check_manages_snapshots(const EntryContext& entry) {
  if (entry.asker == nullptr) return {};
  return fail(Code::kDenied, "user {} may not create or delete snapshots; ask an administrator",
              shown(entry.asker->user));
}

Result<TreeSnapshot> complete_snapshot(const Tables& root, SnapshotNumber number) {
  const auto found = root.local().snapshots().records.find(number);
  if (found == root.local().snapshots().records.end() || !found->second.directory)
    return fail(no_such_snapshot(number));
  return found->second;
}

SnapshotNumber next_snapshot_number(const Tables& root) {
  const uint64_t recoveries = std::max<uint64_t>(root.settings().settings.incarnation.value, 1) - 1;
  return std::max(root.local().snapshots().highest, recoveries << kSnapshotCounterBits) + 1;
}

bool is_snapshot_gone(const Tables& root, SnapshotNumber number) {
  return !root.settings().importing && number < next_snapshot_number(root) &&
         !root.local().snapshots().records.contains(number);
}

Error no_such_snapshot(SnapshotNumber number) {
  return {
      Code::kNotFound,
      fmt::format("snapshot {} was deleted, or never existed; see: dogfs snapshot list", number),
      ErrorReason::kNoSnapshot};
}

Result<> check_new_snapshot(const Tables& root, const CreateTreeSnapshot& wanted) {
  TRY_VOID(parse_path(wanted.path));
  TRY_VOID(check_snapshot_name(wanted.name));
  size_t complete = 0;
  for (const auto& [number, other] : root.local().snapshots().records) {
    if (!other.directory) continue;
    ++complete;
    if (other.name == wanted.name && other.path == wanted.path)
      return fail(Code::kExists, "{} has a snapshot {} already; choose another name",
                  shown(wanted.path), shown(wanted.name));
  }
  if (complete < kTreeSnapshotsMax) return {};
  return fail(Code::kTooLarge, "the cluster has {} snapshots, which is the limit; delete some",
              complete);
}

Result<InodeId> directory_to_snapshot(const Tables& tables, std::string_view path) {
  TRY(place, resolve(tables, path));
  if (!place.entry || in_packs(tables, path))
    return fail(Code::kNotFound, "there is no directory {}", shown(path));
  if (place.entry->kind == EntryKind::kDirectory) return place.entry->id;
  return fail(Code::kPrecondition, ErrorReason::kNotDirectory,
              "{} is a file; take a snapshot of its directory", shown(path));
}

Response apply(Tables& tables, const EntryContext& entry, const CreateTreeSnapshot& operation) {
  TRY_VOID(check_manages_snapshots(entry));
  TRY_VOID(check_new_snapshot(tables, operation));
  const SnapshotCut cut = operation.cut.value_or(SnapshotCut());
  TreeSnapshot record{.number = cut.number,
                      .name = operation.name,
                      .path = operation.path,
                      .directory = cut.directory,
                      .created = entry.wall,
                      .clock = tables.settings().trash_clock,
                      .keep_until = operation.keep_until,
                      .origin = operation.origin,
                      .unsealed_files = cut.unsealed_files};
  const auto& records = tables.local().snapshots().records;
  const bool has_all_rows =
      tables.local().owns(kRootDirectory) && tables.local().owns_slot(Slot(kSlots - 1));
  if (cut.number == 0 && has_all_rows) {
    TRY(directory, directory_to_snapshot(tables, operation.path));
    record.number = next_snapshot_number(tables);
    record.directory = directory;
    tables.store().begin_tree_snapshot(record);
  } else if (records.contains(cut.number) && !records.at(cut.number).directory) {
    if (record.origin == SnapshotOrigin::kExport)
      record.deleted_since = records.at(cut.number).deleted_since;
    tables.store().put_row(key::tree_snapshot(record.number), encode(record));
  } else {
    return fail(Code::kUnavailable,
                "the metadata groups changed while the snapshot was taken; try again");
  }
  return TreeSnapshotCreated{record.number, record.created, record.unsealed_files};
}

Response apply(Tables& tables, const EntryContext& entry, const DeleteTreeSnapshot& operation) {
  TRY_VOID(check_manages_snapshots(entry));
  TRY(record, complete_snapshot(tables, operation.number));
  return delete_unneeded_snapshot(tables, entry, record,
                                  operation.force ? Deleter::kClientByForce : Deleter::kClient);
}

Response apply(Tables& tables, const EntryContext& entry, const StepTreeSnapshots& operation) {
  if (operation.create) return apply(tables, entry, *operation.create);
  if (operation.ages_holds) age_holds(tables);
  if (operation.remove != 0) {
    TRY(record, complete_snapshot(tables, operation.remove));
    if (operation.surplus_at) TRY_VOID(check_surplus(tables, record, *operation.surplus_at));
    return delete_unneeded_snapshot(tables, entry, record, Deleter::kCluster);
  }
  if (const auto& begun = operation.begin;
      begun && begun->number > tables.local().snapshots().highest) {
    TRY_VOID(check_stored_row(key::tree_snapshot(begun->number), encode(*begun)));
    tables.store().begin_tree_snapshot(*begun);
  }
  for (const SnapshotNumber number : operation.forget) forget_tree_snapshot(tables, number);
  for (const std::string& old : operation.prune) prune_old_row(tables, old);
  return Done{};
}

QueryResponse answer_query(const Tables& tables, const TreeSnapshotsQuery& query) {
  if (!tables.local().owns(kRootDirectory)) return Referral{};
  TreeSnapshotListing page;
  size_t holds = 0;
  const auto& records = tables.local().snapshots().records;
  for (auto at = records.upper_bound(query.after); at != records.end() && page.next == 0; ++at) {
    if (!at->second.directory || (!query.name.empty() && at->second.name != query.name)) continue;
    page.snapshots.push_back(at->second);
    holds += page.snapshots.back().holds.size();
    if (page.snapshots.size() == kSnapshotsPerPage || holds >= kHoldsPerPage) page.next = at->first;
  }
  return page;
}

}  // namespace dogfs::metadata
