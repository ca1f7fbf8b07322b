#pragma once
// SnapshotSource: where a read finds the rows of tree snapshots: in its own group, or among the
// rows that it has fetched. For any other row it records a request (a want), and throws a Conflict.
// The caller fetches the wants and runs the read again. Lives within one run.

#include <cstdint>
#include <map>
#include <optional>
#include <set>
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
  // Returns a row as of a snapshot. Snapshot 0 gives a current block, directory or top-level name.
  OldRow row(SnapshotNumber snapshot, const std::string& key);
  // Like row(), but requests a missing row without throwing, unless a name's directory is missing.
  std::optional<OldRow> try_row(SnapshotNumber snapshot, const std::string& key);
  // The mark that says which slots store the directory's names. Null if unshared or nonexistent.
  const SharedDirectory* mark(SnapshotNumber snapshot, InodeId directory);

  struct Name {
    std::string key;
    std::string value;
  };
  // The first name among these keys of one directory, considering only names stored in `slots`.
  std::optional<Name> first_name(SnapshotNumber snapshot, const KeyInterval& keys, SlotRange slots);

  // How many directory entries to fetch from another group at once. It grows with each round.
  uint32_t reach() const;
  // From now on, fetching a directory also prefetches its first names.
  void descend() { descends_ = true; }
  bool descends() const { return descends_; }
  std::vector<SnapshotRowRequest>& wants() { return wants_; }

  // The rows that may name a span in the snapshots up to `complete`. If other groups have yet to be
  // asked, this returns no row, and adds the span to wanted_spans().
  std::vector<FileHandle> span_parents(FileHandle span, SnapshotNumber complete);
  const std::set<FetchedRows::SpanInSnapshots>& wanted_spans() const { return wanted_spans_; }

 private:
  // The first key from `begin` on that the metadata group's answers have not covered yet.
  static const std::string& first_unscanned_key(const FetchedRows::Group* group,
                                                SnapshotNumber snapshot, const std::string& begin);
  void scan_local_rows(SnapshotNumber snapshot, const KeyInterval& keys, Name& least);
  void want(SnapshotNumber snapshot, SlotRange slots, KeyInterval keys, uint32_t names);

  const Tables& own_;
  FetchedRows& fetched_;
  std::map<std::pair<SnapshotNumber, InodeId>, std::optional<SharedDirectory>> marks_;
  std::vector<SnapshotRowRequest> wants_;
  std::set<FetchedRows::SpanInSnapshots> wanted_spans_;
  uint64_t skipped_ = 0;  // names passed over because they are not in the snapshot
  bool descends_ = false;
};

// The files and spans of this metadata group that name the span, now or in an old row.
std::vector<FileHandle> own_span_parents(const Tables& tables, FileHandle span);

}  // namespace dogfs::metadata
