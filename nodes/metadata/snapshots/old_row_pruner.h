#pragma once
// OldRowPruner: the leader's loop that forgets ended tree snapshots, and drops the old rows
// (earlier row versions) that no snapshot needs. It checks each new old row once. It passes over
// all old rows only after a snapshot has gone, an election or a split. Owned by the GroupReplica;
// one thread.

#include <deque>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "core/namespace/snapshots/snapshot_source.h"
#include "nodes/metadata/leader/leader_loop.h"

namespace dogfs::nodes {

class SnapshotReader;
class SnapshotTaker;

struct OldRowPrunerState {
  std::deque<metadata::OldKey> fresh_;
  std::optional<Instant> holds_aged_at_;  // absent while no snapshot is held
  bool needs_pass_ = true;
  uint32_t cluster_version_ = 0;     // an upgrade may leave further rows unneeded
  std::optional<std::string> pass_;  // the key at which the scan of all old rows resumes
  std::set<std::string> unneeded_;
  std::set<metadata::SnapshotNumber> snapshots_;  // the snapshots seen since the last round
};

class OldRowPruner final : public LeaderLoopWith<OldRowPrunerState>, private RowFollower {
 public:
  // `root`: this server's replica of the root group.
  OldRowPruner(Env& env, MetadataGroup& group, MetadataGroup& root, SnapshotReader& reader,
               SnapshotTaker& taker)
      : LeaderLoopWith(env, group),
        RowFollower(group),
        root_(root),
        reader_(reader),
        taker_(taker) {}

 private:
  struct Verdicts;
  Task<> turn(Term term) override;
  Duration pause() const override { return std::chrono::seconds(1); }
  void row_changed(const metadata::key::Parsed& key, std::string_view value, int sign) override;
  void rows_replaced() override { needs_pass_ = true; }

  Task<Result<void>> end_snapshots();
  Task<> age_holds();
  bool are_all_complete() const;
  Verdicts classify_batch(metadata::SnapshotSource& source);
  Task<Result<void>> prune(bool all);

  MetadataGroup& root_;
  SnapshotReader& reader_;
  SnapshotTaker& taker_;
};

}  // namespace dogfs::nodes
