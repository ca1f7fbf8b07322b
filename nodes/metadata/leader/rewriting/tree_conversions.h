#pragma once
// TreeConversions: marks the blocks of trees that are being converted to another storage policy;
// Rewrites has them re-encoded. It passes over a tree again and again, until nothing is left to
// change or to wait for (unconverted_set.h). A step is computed by a read first, and proposed only
// if it changes a row. A new leader begins with the first pass.

#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "core/namespace/rules/rewriting/marks.h"
#include "nodes/metadata/leader/leader_loop.h"
#include "nodes/metadata/leader/rewriting/conversion_rates.h"
#include "nodes/metadata/leader/rewriting/conversion_walk.h"
#include "nodes/metadata/leader/rewriting/unconverted_set.h"

namespace dogfs::nodes {

class TreeConversionsTerm {
 protected:
  struct Step {
    ConversionWalk::Found work;
    std::vector<uint64_t> ids = {};  // the id of the file, or the ids of a snapshot's blocks
    size_t blocks = 0;               // about how many blocks the step reads
  };
  struct Job {
    uint64_t serial = 0;
    // Puts from before the conversion may still bring blocks of the old storage policy.
    std::vector<metadata::FileHandle> uploads;
    std::optional<metadata::FileHandle> uploads_after = metadata::FileHandle();
    std::optional<ConversionWalk> walk;
    std::vector<Step>
        resumed;  // the next steps of large files, which run before the walk continues
    UnconvertedSet unconverted;
    uint32_t passes = 0;
    uint64_t visited = 0;
    bool failed = false;
    bool files_converted = false;  // only the blocks of snapshots remain
    bool awaits_blocks = false;
    Instant next_pass{};
  };
  std::map<InodeId, Job> jobs_;
};

class TreeConversions final : public LeaderLoopWith<TreeConversionsTerm> {
 public:
  TreeConversions(Env& env, MetadataGroup& group, ReadAcrossGroups read)
      : LeaderLoopWith(env, group), read_(std::move(read)) {}

  const ConversionRates& rates() const { return rates_; }

 private:
  // The steps of one turn.
  struct Batch {
    metadata::ConvertFiles files;             // share a log entry
    std::vector<metadata::Operation> single;  // need a log entry each
    size_t written_rows = 0;
    std::vector<Step> remote;  // not computed yet, because they read rows of other groups
    size_t remote_blocks = 0;
  };

  Task<> turn(Term term) override;
  Duration pause() const override { return jobs_.empty() ? 1000ms : 200ms; }
  Task<> advance(InodeId top, Job& job);
  bool begin_pass(InodeId top, Job& job, metadata::RowBudget& budget);
  std::optional<Step> next_step(InodeId top, Job& job) const;
  Batch gather(InodeId top, Job& job, metadata::RowBudget& budget) const;
  Task<Batch> compute_remote(Job& job, std::vector<Step> steps);
  void follow(Job& job, Step step, const metadata::MarkedRows& rows, Batch& batch) const;
  Task<> propose(Job& job, Batch batch);
  Task<> end_pass(InodeId top, Job& job);

  const ReadAcrossGroups read_;
  ConversionRates rates_;
  Instant next_refresh_{};
};

}  // namespace dogfs::nodes
