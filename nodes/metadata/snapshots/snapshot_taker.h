#pragma once
// SnapshotTaker: the root group's leader makes all groups begin a tree snapshot at one moment
// (README.md). It takes one snapshot at a time. Owned by the GroupReplica; one thread.

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "core/namespace/api/snapshots/tree_snapshots.h"
#include "nodes/metadata/partition/joint_reader.h"
#include "nodes/metadata/state/metadata_group.h"

namespace dogfs::nodes {

class SnapshotCalls;
class SnapshotReader;

class SnapshotTaker {
 public:
  SnapshotTaker(Env& env, MetadataGroup& group, SnapshotCalls& calls, SnapshotReader& reader)
      : env_(env), group_(group), calls_(calls), reader_(reader), turn_ended_(env) {}

  // Errors of the operations; kNotLeader; kUnknown. With `frozen`, each group also keeps its state
  // of that moment for an export.
  Task<Result<metadata::TreeSnapshotCreated>> create(metadata::CreateTreeSnapshot wanted,
                                                     FrozenGroups* frozen = nullptr);

  // Makes a consistent cut across all groups, and lets `propose` write the entry that creates the
  // snapshot. If that entry is going to refuse, it gets an empty cut. After an error `propose` was
  // not called.
  using Proposer = std::function<Task<>(metadata::SnapshotCut)>;
  Task<Result<void>> cut(metadata::CreateTreeSnapshot wanted, Proposer propose,
                         FrozenGroups* frozen = nullptr);
  bool is_busy() const { return busy_; }

 private:
  Task<Result<metadata::SnapshotCut>> take_consistent_cut(metadata::CreateTreeSnapshot wanted,
                                                          FrozenGroups* frozen);
  // Seals the open append blocks below `path`. Returns how many files stay unsealed.
  Task<Result<uint32_t>> seal_appends(std::string path, Duration patience);
  // Tries once to begin a snapshot in all groups. Returns its number, or 0 if a group changed.
  Task<Result<metadata::SnapshotNumber>> try_consistent_cut(metadata::TreeSnapshot record,
                                                            metadata::TransactionId hold,
                                                            FrozenGroups* frozen);

  Env& env_;
  MetadataGroup& group_;
  SnapshotCalls& calls_;
  SnapshotReader& reader_;
  Event turn_ended_;
  bool busy_ = false;
};

}  // namespace dogfs::nodes
