#pragma once
// SnapshotSource: where a read finds the rows of tree snapshots: in its own group, or among the
// rows that it has fetched. For any other row it notes a want, and throws a Hindrance. The caller
// fetches the wants and runs the read again. Lives within one run.

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/namespace/snapshots/fetched_rows.h"

namespace dogfs::metadata {

class SnapshotSource {
 public:
  // Both outlive the source.
  SnapshotSource(const Tables& own, FetchedRows& fetched);

  const Tables& own() const { return own_; }
  // With snapshot 0, a block, a directory or a name in the root as it is today.
  OldRow row(SnapshotNumber snapshot, const std::string& key);
  // Notes the want, and does not throw, except for a name whose directory is wanted.
  std::optional<OldRow> try_row(SnapshotNumber snapshot, const std::string& key);
  // Says where the directory's names lie. Null: it is not shared, or did not exist.
  const SharedDirectory* mark(SnapshotNumber snapshot, InodeId directory);

  struct Name {
    std::string key;
    std::string value;
  };
  // The first name among these keys of one directory, of those that lie in these slots.
  std::optional<Name> first_name(SnapshotNumber snapshot, const KeyInterval& keys, SlotRange slots);

  // How many names a scan asks for. It grows with each round.
  uint32_t reach() const;
  // A directory that is fetched brings its first names along.
  void descend() { descends_ = true; }
  bool descends() const { return descends_; }
  std::vector<SnapshotWant>& wants() { return wants_; }

 private:
  // The first key from `begin` on of which the group has not told.
  static const std::string& unscanned(const FetchedRows::Group* group, SnapshotNumber snapshot,
                                      const std::string& begin);
  void scan_own(SnapshotNumber snapshot, const KeyInterval& keys, Name& least);
  void want(SnapshotNumber snapshot, SlotRange slots, KeyInterval keys, uint32_t names);

  const Tables& own_;
  FetchedRows& fetched_;
  std::map<std::pair<SnapshotNumber, InodeId>, std::optional<SharedDirectory>> marks_;
  std::vector<SnapshotWant> wants_;
  uint64_t skipped_ = 0;  // names that are not in the snapshot
  bool descends_ = false;
};

}  // namespace dogfs::metadata
