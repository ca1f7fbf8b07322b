// The planned join of a slow log, in a forged cluster.
#include <cstdint>
#include <deque>
#include <vector>

#include "nodes/metadata/leader/rewriting/rewrite_planner.h"

#include "tests/sim/check/forged_packs.h"

#include "tests/doctest.h"

namespace dogfs::sim {
namespace {

TEST_CASE("a slow log is joined after a move that passed over one of its blocks") {
  using namespace metadata;
  ForgedPacks cluster;
  std::vector<MovedRange> lines;
  for (int i = 0; i < 5; ++i) {
    const auto log = std::get<AppendOpened>(
        *cluster.ask(OpenAppend{.path = "/log", .create = true, .policy = {}, .attributes = {}}));
    cluster.done(cluster.lead(
        ActivateAppend{log.file, log.block.block, log.epoch, log.block.shards[0].node, 7, true}));
    cluster.done(cluster.seal(log, 10));
    cluster.convert(log);
    lines.push_back({log.file, log.block.block, 0, 10});
  }
  cluster.delete_all();
  const auto move_to_new_block = [&](std::vector<MovedRange> ranges) {
    const auto reserved = std::get<ConversionBegun>(
        *cluster.lead(ReserveBlock{.policy = ForgedPacks::policy(), .length = 50}));
    for (size_t i = 0; i < ranges.size(); ++i) ranges[i].to_offset = 10 * i;
    MoveBytes move{reserved.next.block, {}, ranges};
    for (const auto& shard : reserved.next.shards) move.shards.push_back({shard.index, 5});
    cluster.done(cluster.lead(move));
  };
  move_to_new_block({lines[3], lines[1]});

  uint64_t rows = 0;
  RowBudget budget(rows, kRowsPerTurn);
  std::deque<nodes::PlannedRewrite> tasks;
  std::vector<metadata::Operation> operations;
  nodes::RewritePlanner().plan(RewriteReason::kSlowLog, {cluster.state.tables(), {}, {}, {}},
                               budget, {tasks, 1, operations});
  REQUIRE_EQ(tasks.size(), 1u);
  move_to_new_block(tasks[0].task.ranges);
  CHECK_EQ(cluster.state.stat("/log")->blocks, 1u);
}

}  // namespace
}  // namespace dogfs::sim
