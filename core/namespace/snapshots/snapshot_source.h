#pragma once
// SnapshotSource: where a read finds the rows of tree snapshots: in its own group, or among the
// rows that it has fetched. For any other row it records a request (a want), and throws a
// Hindrance. The caller fetches the wants and runs the read again. Lives within one run.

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
  // `own` and `fetched` must outlive this object.
  SnapshotSource(const Tables& own, FetchedRows& fetched);

  const Tables& own() const { return own_; }
  // Snapshot 0 reads the current row of a block, of a directory, or of a name in the root.
  OldRow row(SnapshotNumber snapshot, const std::string& key);
  // Like row(), but only records a missing row. It still throws if a name's directory is missing.
  std::optional<OldRow> try_row(SnapshotNumber snapshot, const std::string& key);
  // The mark that says which slots store the directory's names. Null if unshared or nonexistent.
  const SharedDirectory* mark(SnapshotNumber snapshot, InodeId directory);

  struct Name {
    std::string key;
    std::string value;
  };
  // The first name among these keys of one directory, considering only names stored in `slots`.
  std::optional<Name> first_name(SnapshotNumber snapshot, const KeyInterval& keys, SlotRange slots);

  // How many names a scan asks for. It grows with each round.
  uint32_t reach() const;
  // From now on, fetching a directory also prefetches its first names.
  void descend() { descends_ = true; }
  bool descends() const { return descends_; }
  std::vector<SnapshotRowRequest>& wants() { return wants_; }

 private:
  // The first key from `begin` on that the group's answers have not covered yet.
  static const std::string& first_unscanned_key(const FetchedRows::Group* group,
                                                SnapshotNumber snapshot, const std::string& begin);
  void scan_local_rows(SnapshotNumber snapshot, const KeyInterval& keys, Name& least);
  void want(SnapshotNumber snapshot, SlotRange slots, KeyInterval keys, uint32_t names);

  const Tables& own_;
  FetchedRows& fetched_;
  std::map<std::pair<SnapshotNumber, InodeId>, std::optional<SharedDirectory>> marks_;
  std::vector<SnapshotRowRequest> wants_;
  uint64_t skipped_ = 0;  // names that are not in the snapshot
  bool descends_ = false;
};

}  // namespace dogfs::metadata
