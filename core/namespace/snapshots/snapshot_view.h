#pragma once
// SnapshotView: a state machine that seems to hold the tree of one snapshot, so that the ordinary
// queries can run on it. It loads each row when a query first uses it. Blocks, keys and servers
// have their current state. Above the snapshot's directory it shows only the path from the root,
// because old rows of other names are not kept. Lives within one run of a read.

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/namespace/partition/own_view.h"
#include "core/namespace/partition/partial_answer.h"
#include "core/namespace/snapshots/snapshot_source.h"
#include "core/namespace/state_machine.h"
#include "core/namespace/store/groups/row_guard.h"
#include "core/namespace/store/row_store.h"
#include "core/namespace/store/snapshots/snapshot_index.h"

namespace dogfs::metadata {

// Whether the query reads files or directories, and so can run against a snapshot.
bool reads_tree(const Query& query);

class SnapshotView final : private RowGuard {
 public:
  // Runs `read` on a view. If the source then reports missing rows, `read` was cut short.
  // kNotFound: the snapshot is gone, or lacks a file that was named by its handle. kUnavailable.
  static Result<> run(SnapshotSource& source, SnapshotNumber snapshot,
                      const std::function<void(SnapshotView&)>& read);
  SnapshotView(const SnapshotView&) = delete;
  SnapshotView& operator=(const SnapshotView&) = delete;

  const StateMachine& machine() const { return machine_; }
  SnapshotSource& source() const { return source_; }
  SnapshotNumber snapshot() const { return record_.number; }

  // Call it before a query. If the query lists a directory that is spread over several groups, the
  // view then shows only this group's names there, with their subtrees: a partial answer.
  std::optional<QueryFanOut> focus(const Query& query);
  PartialAnswer share_of_keys(ObjectsQuery query, const KeyPortion& portion) const;
  // After a read has missed a row: the metadata group that can answer the query more cheaply.
  std::optional<Elsewhere> better_group_for_query() const;

 private:
  struct Scan {
    KeyInterval rest;
    SlotRange slots;
  };
  SnapshotView(SnapshotSource& source, const TreeSnapshot& record);

  void read(const std::string& key) override;
  void read_first(const KeyInterval& keys, SlotRange slots) override;
  // No-ops: a snapshot has no usage totals and no pins, and is never written.
  void read_sum(InodeId) override {}
  void read_facts(FileHandle) override {}
  void read_backlog() override {}
  void write(const std::string&, InodeId) override {}
  void link(const DentryRow&) override {}
  void count(InodeId) override {}
  void note_allocated_id(uint64_t, Tag) override {}

  void find_path_from_root();
  bool shows(const key::Parsed& name);
  void load(const std::string& key, OldRow row);
  std::optional<InodeId> focus_on_keys(const ObjectsQuery& query);
  std::optional<DirectoryRow> current_bucket_row(std::string_view name, InodeId id);
  void request_neighbours(const std::string& missing);
  void request_next_entries(Scan scan);

  SnapshotSource& source_;
  const TreeSnapshot& record_;
  StateMachine machine_;
  Tables& tables_;
  ShownSnapshot shown_;
  std::set<std::string> known_;  // keys that were loaded or found missing
  bool has_path_from_root_ = false;
  // For directories that are shown only in part: their visible names.
  std::map<InodeId, std::vector<std::string>> only_names_;
  InodeId shared_out_;
  // The unread rest of each directory scan, for prefetching.
  std::map<InodeId, Scan> scans_;
  size_t names_ahead_ = 0;
  std::vector<std::string> files_;  // keys of loaded files with several blocks or hard links
};

}  // namespace dogfs::metadata
