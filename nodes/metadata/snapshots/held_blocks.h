#pragma once
// HeldBlocks: the leader's loop that frees the blocks which no tree snapshot needs any more. It
// asks all groups about a block when the block loses its last file, and again when a group drops a
// snapshot's row that references the block. Owned by the GroupReplica; one thread.

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string_view>
#include <vector>

#include "nodes/metadata/leader/leader_loop.h"
#include "nodes/metadata/snapshots/snapshot_calls.h"

namespace dogfs::nodes {

struct HeldBlocksState {
  std::set<BlockId> candidates_;
  bool needs_pass_ = true;
  std::optional<BlockId> pass_;                 // cursor of the running scan of all held blocks
  std::map<GroupId, ReleasePosition> watched_;  // the groups whose snapshots reference a held block
  bool had_snapshots_ = false;
  std::set<BlockId> exported_;                // emptied blocks that exports keep
  std::optional<uint64_t> snapshots_digest_;  // the snapshots for which exported_ is valid
};

class HeldBlocks final : public LeaderLoopWith<HeldBlocksState>, private RowFollower {
 public:
  // `root`: this server's replica of the root group.
  HeldBlocks(Env& env, MetadataGroup& group, MetadataGroup& root, SnapshotCalls& calls)
      : LeaderLoopWith(env, group), RowFollower(group), root_(root), calls_(calls) {}

  // The end of this leader's list of the blocks that lately lost a reference from a snapshot.
  ReleasePosition end_of_releases() const { return {group_.term(), forgotten_ + released_.size()}; }
  std::optional<ReleasePosition> releases(const snapshot_call::ReleasedBlocks& wanted,
                                          std::vector<BlockId>& blocks) const;

 private:
  Task<> turn(Term term) override;
  Duration pause() const override { return std::chrono::seconds(1); }
  void row_changed(const metadata::key::Parsed& key, std::string_view value, int sign) override;
  void rows_replaced() override;

  Task<> fetch_releases();
  // Fills `batch` with the next candidate blocks that this group does not reference itself.
  void take_candidates(std::vector<metadata::HeldBlock>& batch);
  Task<Result<void>> free_unreferenced(std::vector<metadata::HeldBlock> batch);

  MetadataGroup& root_;
  SnapshotCalls& calls_;
  std::deque<BlockId> released_;
  uint64_t forgotten_ = 0;  // the number of entries dropped from the front of released_
};

}  // namespace dogfs::nodes
