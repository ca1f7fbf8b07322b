#pragma once
// ShardVerdicts: what is true of shards that somebody doubts: a read failed, the scrub stumbled,
// the leader misses one or takes it for lost. Each is read, all of it; what was found is told to
// the leader in heartbeats until it is recorded, so that readers ask others and repair knows. So it
// is with replicas of append blocks, whose logs take nothing more of their primary when they are
// damaged; the leader has the block sealed and converted. Owned by the chunk node, which runs
// run(); one thread.
//
// Bounded: what does not fit is forgotten, and doubted again by whoever stumbles over it next.

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "core/base/error.h"
#include "core/chunk/shard_file.h"
#include "core/env/event.h"
#include "core/env/task.h"
#include "core/namespace/api/commands.h"

namespace dogfs::chunk {
class AppendDisks;
class Disks;
}  // namespace dogfs::chunk

namespace dogfs::nodes {

class HeartbeatTrigger;

class ShardVerdicts {
 public:
  // Hears of the doubts of `disks` and `logs` from then on.
  ShardVerdicts(Env& env, chunk::Disks& disks, chunk::AppendDisks& logs, HeartbeatTrigger& trigger);
  ~ShardVerdicts();
  ShardVerdicts(const ShardVerdicts&) = delete;
  ShardVerdicts& operator=(const ShardVerdicts&) = delete;

  // Until cancelled.
  Task<> run();

  // The leader hears at once that there is a doubt, and again when there is a verdict.
  void doubt(const chunk::ShardName& name);
  // Until a page of doubts fits: for a report, whose doubts nobody else would raise again soon.
  Task<> wait_for_room();
  // Verdicts are numbered in the order in which they were made.
  using Numbered = std::map<uint64_t, metadata::ShardVerdict>;
  // The oldest verdicts on the `wanted` blocks that are not yet recorded; at most
  // kVerdictsPerEntry. A verdict on a file that was replaced since is withdrawn, and the new file
  // is judged.
  Numbered pending(const std::function<bool(BlockId)>& wanted);
  // The blocks of all verdicts that are not yet recorded.
  std::vector<BlockId> blocks() const;
  // Whether any of these verdicts is withdrawn, or about a file that was replaced since.
  bool any_outdated(const Numbered& told) const;
  // Shards that are doubted, or whose verdict is not recorded yet.
  size_t unsettled() const { return doubted_.size() + verdicts_.size(); }
  void recorded(const std::vector<uint64_t>& numbers);

 private:
  struct Judged {
    chunk::ShardName name;
    uint64_t stamp = 0;  // of its files, before they were read (Disks::stamp)
    metadata::ShardVerdict verdict;
  };
  // Doubts the shard again if its files have changed since; whether they have.
  bool doubt_if_outdated(const Judged& judged);
  Task<std::optional<metadata::ShardVerdict>> judge(chunk::ShardName name);
  Task<Result<uint32_t>> verify(chunk::ShardName name);

  Env& env_;
  chunk::Disks& disks_;
  chunk::AppendDisks& logs_;
  HeartbeatTrigger& trigger_;
  std::set<chunk::ShardName> doubted_;
  std::map<uint64_t, Judged> verdicts_;  // by number
  uint64_t made_ = 0;
  Event changed_;
};

}  // namespace dogfs::nodes
