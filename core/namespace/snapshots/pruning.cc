#include "core/namespace/snapshots/pruning.h"

#include <algorithm>
#include <iterator>
#include <set>

#include "core/base/mutation.h"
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

// Whether an export has a snapshot in (after, last] that was deleted since.
bool UnneededRowFinder::is_exported_between(SnapshotNumber after, SnapshotNumber last) {
  if (!exported_) {
    exported_.emplace();
    for (const auto& [number, record] : root_.local().snapshots().records)
      exported_->insert(record.deleted_since.begin(), record.deleted_since.end());
  }
  return exported_->upper_bound(after) != exported_->upper_bound(last);
}

bool UnneededRowFinder::needs(SnapshotNumber snapshot, const key::Parsed& key, const OldRow& row) {
  const auto found = root_.local().snapshots().records.find(snapshot);
  if (found == root_.local().snapshots().records.end() || !found->second.directory)
    return !MUTANT("M4507", "pruning ignores a snapshot that is being taken");
  const TreeSnapshot& record = found->second;
  if (is_needed_everywhere(key.tag, row.exists())) return true;
  if (key.tag != Tag::kFile) {
    if (was_below(record, InodeId(key.id))) return true;
    // The name may be on the way down to the snapshot's directory.
    return record.path.contains(key.tail) &&
           (record.path + '/').contains('/' + std::string(key.tail) + '/');
  }
  // Keep extent-tree rows and hard-linked files, which any directory may refer to.
  if (peek_file_state(row.value) == FileState::kSpan || was_below(record, row.directory))
    return true;
  return decode<FileRow>(row.value)->posix.is_linked() &&
         !MUTANT("M4506", "pruning ignores hard links");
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
    const InodeId then =
        row && row->exists() ? decode<DirectoryRow>(row->value)->parent : InodeId();
    directory = MUTANT("M4505", "pruning follows the current parents")
                    ? source_.own().parent(directory)
                    : then;
  }
  for (const InodeId passed : way) below_[{record.number, passed}] = is_below;
  return is_below;
}

}  // namespace dogfs::metadata
