#pragma once
// UnneededRowFinder: finds the preserved row versions (old rows) of a metadata group that no tree
// snapshot needs. A snapshot needs the rows that were below its directory when it was taken. Lives
// within one run of a read.

#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/namespace/snapshots/snapshot_source.h"

namespace dogfs::metadata {

// Whether a preserved row of this kind is needed by snapshots of any directory.
bool is_needed_everywhere(Tag tag, bool exists);

class UnneededRowFinder {
 public:
  // `root` is a replica of the root metadata group. Snapshots incomplete there keep every row.
  UnneededRowFinder(SnapshotSource& source, const Tables& root) : source_(source), root_(root) {}

  // Adds the keys of the unneeded old rows of `from.key`, from `from.number` on. The result is
  // invalid if the source then reports missing rows.
  void collect_unneeded(const OldKey& from, std::vector<std::string>& unneeded);

  // The snapshots that need a file's old row, in order. Beyond the first two, some are left out.
  std::set<SnapshotNumber> users_of_old_row(FileHandle file, SnapshotNumber number);
  // Whether a snapshot up to `until` shares the file's present row, and demands the storage policy
  // of its blocks. Snapshots of exports and backups follow the conversions of their files.
  bool demands_present_row(FileHandle file, SnapshotNumber until);
  // Whether a snapshot after `after` has the file's old row `number`, or with UINT64_MAX its
  // present row, in a directory whose storage policy was stronger than `policy`.
  bool has_in_stronger_directory(FileHandle file, SnapshotNumber number, SnapshotNumber after,
                                 const placement::Policy& policy);

 private:
  bool was_stronger(const TreeSnapshot& record, FileHandle file, const OldRow& row,
                    const placement::Policy& policy);
  placement::Policy policy_then(SnapshotNumber snapshot, InodeId directory);
  SnapshotNumber newest_complete() const;
  bool has_span(const TreeSnapshot& record, FileHandle span);
  bool has_hard_link(const TreeSnapshot& record, const FileRow& file);
  const std::multimap<SnapshotNumber, SnapshotNumber>& exports_of_deleted();
  bool is_exported_between(SnapshotNumber after, SnapshotNumber last);
  bool needs(SnapshotNumber snapshot, const key::Parsed& key, const OldRow& row);
  bool was_below(const TreeSnapshot& record, InodeId directory);

  SnapshotSource& source_;
  const Tables& root_;
  std::map<std::pair<SnapshotNumber, InodeId>, bool> below_;
  std::map<std::pair<SnapshotNumber, FileHandle>, bool> reached_;  // spans, and hard-linked files
  std::map<std::pair<SnapshotNumber, InodeId>, placement::Policy> policies_;
  std::optional<std::multimap<SnapshotNumber, SnapshotNumber>> exported_;
};

}  // namespace dogfs::metadata
