#include "core/namespace/snapshots/pruning.h"

#include <algorithm>
#include <iterator>
#include <set>

#include "core/namespace/store/access/features.h"
#include "core/namespace/store/groups/holding_groups.h"
#include "core/namespace/store/snapshots/row_history.h"
#include "core/namespace/store/tables.h"

namespace dogfs::metadata {

// Directory rows are always kept, to locate other rows. So is the record that a file did not exist
// yet, which keeps the file's later states from being preserved.
bool is_needed_everywhere(Tag tag, bool exists) {
  return tag == Tag::kFile ? !exists : tag != Tag::kDentry && tag != Tag::kVersionId;
}

void UnneededRowFinder::collect_unneeded(const OldKey& from, std::vector<std::string>& unneeded) {
  const auto& records = source_.own().local().snapshots().records;
  const key::Parsed key = *key::parse(from.key);
  const std::string first = key::old_row(from.key, 0);
  SnapshotNumber number = 0;
  for (Cursor at = source_.own().unguarded().tree().seek(first);
       at.valid() && key::is_same_old_key(first, at.key()); at.next()) {
    const SnapshotNumber before = std::exchange(number, key::old_row_snapshot_number(at.key()));
    if (number < from.number) continue;
    const OldRow row = *decode<OldRow>(at.value());
    if (key.tag == Tag::kFile && row.exists() && is_exported_between(before, number)) continue;
    if (std::none_of(std::reverse_iterator(records.upper_bound(number)),
                     std::reverse_iterator(records.upper_bound(before)),
                     [&](const auto& served) { return needs(served.first, key, row); }))
      unneeded.emplace_back(at.key());
  }
}

std::set<SnapshotNumber> UnneededRowFinder::users_of_old_row(FileHandle file,
                                                             SnapshotNumber number) {
  const LocalRows own = source_.own().local();
  const std::string key = key::file(file);
  const OldRow row = row_at(own, number, key);
  const SnapshotNumber before = previous_old_row(own, key, number);
  std::set<SnapshotNumber> users;
  const auto& records = own.snapshots().records;
  for (auto at = records.upper_bound(before);
       at != records.end() && at->first <= number && users.size() < 2; ++at)
    if (needs(at->first, *key::parse(key), row)) users.insert(at->first);
  const auto& exports = exports_of_deleted();
  for (auto at = exports.upper_bound(before); at != exports.end() && at->first <= number; ++at)
    users.insert(at->second);
  return users;
}

bool UnneededRowFinder::demands_present_row(FileHandle file, SnapshotNumber until) {
  const LocalRows own = source_.own().local();
  const std::string key = key::file(file);
  const OldRow row = row_at(own, UINT64_MAX, key);
  if (!row.exists()) return false;
  const auto& records = root_.local().snapshots().records;
  for (auto at = records.upper_bound(previous_old_row(own, key));
       at != records.end() && at->first <= until; ++at)
    if (at->second.directory && at->second.origin != SnapshotOrigin::kExport &&
        at->second.origin != SnapshotOrigin::kBackup && needs(at->first, *key::parse(key), row))
      return true;
  return false;
}

bool UnneededRowFinder::has_in_stronger_directory(FileHandle file, SnapshotNumber number,
                                                  SnapshotNumber after,
                                                  const placement::Policy& policy) {
  const LocalRows own = source_.own().local();
  const std::string key = key::file(file);
  const OldRow row = row_at(own, number, key);
  if (!row.exists()) return false;
  const auto& records = root_.local().snapshots().records;
  for (auto at = records.upper_bound(std::max(after, previous_old_row(own, key, number)));
       at != records.end() && at->first <= std::min(number, own.snapshots().newest()); ++at)
    if (at->second.directory && was_stronger(at->second, file, row, policy)) return true;
  return false;
}

// A span stands for the files that led to it, and a file with hard links for all its names.
bool UnneededRowFinder::was_stronger(const TreeSnapshot& record, FileHandle file, const OldRow& row,
                                     const placement::Policy& policy) {
  if (!needs(record.number, *key::parse(key::file(file)), row)) return false;
  if (peek_file_state(row.value) == FileState::kSpan)
    return std::ranges::any_of(
        source_.span_parents(file, newest_complete()), [&](FileHandle parent) {
          const auto above = source_.try_row(record.number, key::file(parent));
          return above && above->exists() &&
                 std::ranges::count(decode<FileRow>(above->value)->spans(), file) > 0 &&
                 was_stronger(record, parent, *above, policy);
        });
  if (policy.is_weaker_than(policy_then(record.number, row.directory))) return true;
  const FileRow then = *decode<FileRow>(row.value);
  return std::ranges::any_of(then.posix.links, [&](FileHandle link) {
    const auto name = source_.try_row(record.number, key::file(link));
    return name && name->exists() &&
           policy.is_weaker_than(policy_then(record.number, name->directory));
  });
}

placement::Policy UnneededRowFinder::policy_then(SnapshotNumber snapshot, InodeId directory) {
  const auto [known, is_new] =
      policies_.try_emplace({snapshot, directory}, source_.own().settings().settings.policy);
  for (std::set<InodeId> way; is_new && directory && way.insert(directory).second;) {
    const auto row = source_.try_row(snapshot, key::directory(directory));
    if (!row || !row->exists()) break;
    const DirectoryRow then = *decode<DirectoryRow>(row->value);
    if (then.policy) return known->second = *then.policy;
    directory = then.parent;
  }
  return known->second;
}

SnapshotNumber UnneededRowFinder::newest_complete() const {
  const auto& records = root_.local().snapshots().records;
  return std::find_if(records.rbegin(), records.rend(),
                      [](const auto& other) { return static_cast<bool>(other.second.directory); })
      ->first;
}

// Maps each deleted snapshot that an import would revive to the snapshots of those exports.
const std::multimap<SnapshotNumber, SnapshotNumber>& UnneededRowFinder::exports_of_deleted() {
  if (exported_) return *exported_;
  exported_.emplace();
  for (const auto& [number, record] : root_.local().snapshots().records)
    for (const SnapshotNumber deleted : record.deleted_since) exported_->emplace(deleted, number);
  return *exported_;
}

// Whether an export has a snapshot in (after, last] that was deleted since.
bool UnneededRowFinder::is_exported_between(SnapshotNumber after, SnapshotNumber last) {
  return exports_of_deleted().upper_bound(after) != exports_of_deleted().upper_bound(last);
}

bool UnneededRowFinder::needs(SnapshotNumber snapshot, const key::Parsed& key, const OldRow& row) {
  const auto found = root_.local().snapshots().records.find(snapshot);
  if (found == root_.local().snapshots().records.end() || !found->second.directory) return true;
  const TreeSnapshot& record = found->second;
  if (is_needed_everywhere(key.tag, row.exists())) return true;
  if (key.tag != Tag::kFile) {
    if (was_below(record, InodeId(key.id))) return true;
    // The name may be on the way down to the snapshot's directory.
    return record.path.contains(key.tail) &&
           (record.path + '/').contains('/' + std::string(key.tail) + '/');
  }
  // Below cluster version 19 other groups cannot be asked for the files of an extent-tree row.
  const bool may_have_any =
      !has_snapshot_references(source_.own()) || record.directory == kRootDirectory;
  if (peek_file_state(row.value) == FileState::kSpan)
    return may_have_any || has_span(record, file_in(key));
  if (was_below(record, row.directory)) return true;
  const FileRow file = *decode<FileRow>(row.value);
  if (!file.posix.is_linked()) return false;
  return may_have_any || has_hard_link(record, file);
}

// A parent whose old row was pruned is not in the snapshot.
bool UnneededRowFinder::has_span(const TreeSnapshot& record, FileHandle span) {
  const auto [known, is_new] = reached_.try_emplace({record.number, span}, true);
  if (!is_new) return known->second;
  const auto leads_to_span = [&](FileHandle parent) {
    const std::string key = key::file(parent);
    const auto row = source_.try_row(record.number, key);
    return row && row->exists() &&
           std::ranges::count(decode<FileRow>(row->value)->spans(), span) > 0 &&
           needs(record.number, *key::parse(key), *row);
  };
  known->second = std::ranges::any_of(source_.span_parents(span, newest_complete()), leads_to_span);
  return known->second;
}

// Whether any name of the file was in the snapshot's tree. `file` is the row of any of its names.
bool UnneededRowFinder::has_hard_link(const TreeSnapshot& record, const FileRow& file) {
  if (file.posix.link) {
    const auto [known, is_new] = reached_.try_emplace({record.number, file.posix.link->file}, true);
    if (!is_new) return known->second;
    const std::string key = key::file(file.posix.link->file);
    const auto linked = source_.try_row(record.number, key);
    known->second = linked && linked->exists() && needs(record.number, *key::parse(key), *linked);
    return known->second;
  }
  return std::ranges::any_of(file.posix.links, [&](FileHandle link) {
    const auto name = source_.try_row(record.number, key::file(link));
    return name && name->exists() && was_below(record, name->directory);
  });
}

// Whether the directory was in the snapshot's tree. False while a row is unfetched, so that the
// other snapshots request their rows in the same round.
bool UnneededRowFinder::was_below(const TreeSnapshot& record, InodeId directory) {
  std::set<InodeId> way;
  bool is_below = false;
  while (directory) {
    const auto known = below_.find({record.number, directory});
    if (known != below_.end() || directory == record.directory) {
      is_below = known == below_.end() || known->second;
      break;
    }
    if (!way.insert(directory).second) break;
    const auto row = source_.try_row(record.number, key::directory(directory));
    directory = row && row->exists() ? decode<DirectoryRow>(row->value)->parent : InodeId();
  }
  for (const InodeId passed : way) below_[{record.number, passed}] = is_below;
  return is_below;
}

}  // namespace dogfs::metadata
