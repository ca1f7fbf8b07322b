#pragma once
// TreeConversions: marks the blocks of trees that are being converted to another storage policy;
// Rewrites has them re-encoded. It passes over a tree again and again, until a pass finds nothing
// to change and nothing to wait for. A new leader begins with the first pass, which only reads the
// finished files.

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "nodes/metadata/leader/leader_loop.h"
#include "nodes/metadata/leader/rewriting/conversion_walk.h"

namespace dogfs::nodes {

class TreeConversionsTerm {
 protected:
  struct Job {
    uint64_t serial = 0;
    // Puts from before the conversion may still bring blocks of the old storage policy.
    std::vector<metadata::FileHandle> uploads;
    std::optional<metadata::FileHandle> uploads_after = metadata::FileHandle();
    std::optional<ConversionWalk> walk;
    ConversionWalk::Found step;  // the pending step, which runs before the walk continues
    uint32_t passes = 0;
    uint64_t visited = 0;
    bool unfinished = false;  // this pass has changed a row, or met a marked block
    bool failed = false;
    bool files_converted = false;  // only the blocks of snapshots remain
    bool awaits_blocks = false;
    Instant next_pass{};
  };
  std::map<InodeId, Job> jobs_;
};

class TreeConversions final : public LeaderLoopWith<TreeConversionsTerm> {
 public:
  TreeConversions(Env& env, MetadataGroup& group) : LeaderLoopWith(env, group) {}

 private:
  struct Proposal {
    metadata::Operation operation;
    bool is_of_step = false;  // it executes Job::step, so its reply says how to continue
  };

  Task<> turn(Term term) override;
  Duration pause() const override { return jobs_.empty() ? 1000ms : 200ms; }
  Task<> advance(InodeId top, Job& job);
  bool begin_pass(InodeId top, Job& job, metadata::RowBudget& budget);
  std::optional<Proposal> gather(Job& job, metadata::RowBudget& budget);
  static void order_snapshots_last(Job& job);
  static void follow(Job& job, const metadata::FileProgress& progress);
  Task<> end_pass(InodeId top, Job& job);
};

}  // namespace dogfs::nodes
