// Tests the leader's background work queues, and the comparison of a shard report in small steps.
#include <set>

#include "core/base/random.h"
#include "core/namespace/store/block_set.h"
#include "core/namespace/store/tables.h"
#include "core/proto/cluster_messages.h"
#include "nodes/metadata/leader/due_queue.h"
#include "nodes/metadata/leader/shard_comparison.h"

#include "tests/doctest.h"

namespace dogfs::nodes {
namespace {

TEST_CASE("a set of blocks behaves like std::set") {
  Random random(1);
  metadata::BlockSet blocks;
  std::set<BlockId> model;
  for (int i = 0; i < 5000; ++i) {
    const BlockId block(random.between(1, 200) + (random.chance(1, 2) ? 0 : UINT64_MAX - 200));
    REQUIRE_EQ(blocks.contains(block), model.contains(block));
    const auto next = model.upper_bound(block);
    REQUIRE_EQ(blocks.next(block), next == model.end() ? BlockId() : *next);
    if (random.chance(1, 8)) {
      blocks.insert(block);
      model.insert(block);
    } else {
      REQUIRE_EQ(blocks.erase(block), model.erase(block) > 0);
    }
    REQUIRE_EQ(blocks.size(), model.size());
  }
  for (const BlockId block : model) CHECK_EQ(blocks.take(), block);
  CHECK(blocks.empty());
}

TEST_CASE("a queue gives each id once, when its time has come") {
  DueQueue<int> queue;
  queue.set(1, Instant(1s));
  queue.set(1, Instant(3s));
  queue.add(2, Instant(2s));
  queue.add(2, Instant(9s));
  CHECK_FALSE(queue.take_due(Instant(1s)).has_value());
  CHECK_EQ(queue.take_due(Instant(3s)).value(), 2);
  CHECK_EQ(queue.take_due(Instant(3s)).value(), 1);
  CHECK(queue.empty());
}

// Blocks 1 to 300 have rows, and a large directory sorts among them. The server reports 101 to 350.
TEST_CASE("a shard report that is compared in small budgets finds each difference once") {
  metadata::StateMachine state;
  proto::ShardReportRequest page;
  page.node = NodeId(7);
  page.last = true;
  const metadata::BlockRow row{.state = metadata::BlockState::kSealed,
                               .policy = *placement::Policy::parse("rep-1"),
                               .generation = Generation(1),
                               .shards = {{.node = NodeId(7), .durable = true}}};
  for (uint64_t id = 1; id <= 350; ++id) {
    if (id <= 300) state.tables().put(BlockId(id), row);
    state.tables().put(metadata::FileHandle{InodeId(150), InodeId(id)},
                       {.state = metadata::FileState::kPublished, .policy = row.policy});
    if (id <= 100) continue;
    page.shards.push_back({.block = BlockId(id), .generation = Generation(1)});
  }
  uint64_t rows = 0;
  state.tables().store().count_reads(&rows);
  proto::ShardReportReply reply;
  size_t unknown = 0;
  do {
    rows = 0;
    unknown += compare(state, page, {rows, 20}, reply).size();
    CHECK_LT(rows, 60);
  } while (reply.checked);
  CHECK_EQ(reply.missing, 100);
  CHECK_EQ(reply.unknown, 50);
  CHECK_EQ(unknown, 50);
}

}  // namespace
}  // namespace dogfs::nodes
