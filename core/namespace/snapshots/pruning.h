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

 private:
  bool is_exported_between(SnapshotNumber after, SnapshotNumber last);
  bool needs(SnapshotNumber snapshot, const key::Parsed& key, const OldRow& row);
  bool was_below(const TreeSnapshot& record, InodeId directory);

  SnapshotSource& source_;
  const Tables& root_;
  std::map<std::pair<SnapshotNumber, InodeId>, bool> below_;
  std::optional<std::set<SnapshotNumber>> exported_;
};

}  // namespace dogfs::metadata
