#pragma once
// SnapshotCensus: the leader's loop that counts how tree snapshots use the group's blocks, and lets
// a conversion weaken the blocks that no earlier snapshot has. It counts a block after each change
// of its files, and all blocks after a snapshot has gone, an election or a split. Owned by the
// GroupReplica; one thread.

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string_view>
#include <vector>

#include "nodes/metadata/leader/leader_loop.h"
#include "nodes/metadata/leader/rewriting/snapshot_advice.h"
#include "nodes/metadata/snapshots/snapshot_calls.h"

namespace dogfs::nodes {

struct SnapshotCensusState {
  std::map<BlockId, LogIndex> changed_;   // with the first change since the block's last count
  std::map<BlockId, LogIndex> counting_;  // taken from changed_ for the running call
  BlockId last_taken_;                    // the changed blocks take turns
  std::set<BlockId> with_files_;  // blocks that turned out to be in another group's old rows
  size_t batch_blocks_ = metadata::kHeldBlocksPerEntry;
  std::set<metadata::SnapshotNumber> changed_records_;  // replaced or erased since the last turn
  bool needs_pass_ = true;
  std::optional<BlockId> pass_;  // cursor of the running pass over all counted blocks
  bool has_passed_ = false;      // a pass has ended in this term
};

class SnapshotCensus final : public LeaderLoopWith<SnapshotCensusState>, private RowFollower {
 public:
  // `root`: this server's replica of the root group.
  SnapshotCensus(Env& env, MetadataGroup& group, MetadataGroup& root, SnapshotCalls& calls)
      : LeaderLoopWith(env, group), RowFollower(group), root_(root), calls_(calls) {}

  SnapshotAdvice advise(BlockId block, LogIndex since) const;

 private:
  struct Batch;

  Task<> turn(Term term) override;
  Duration pause() const override { return std::chrono::seconds(1); }
  void row_changed(const metadata::key::Parsed& key, std::string_view value, int sign) override;
  void rows_replaced() override { needs_pass_ = true; }
  const metadata::Tables& tables() const { return current().tables(); }
  void continue_pass();
  Batch take_batch();
  // Erases the blocks whose counts are stored from counting_.
  Task<Result<void>> count(Batch batch);

  MetadataGroup& root_;
  SnapshotCalls& calls_;
};

}  // namespace dogfs::nodes
