// Tests which orders to delete orphans a leader keeps when its group is split.
#include "nodes/metadata/leader/orphans.h"

#include <string>
#include <variant>
#include <vector>

#include "core/namespace/partition/steps.h"
#include "core/namespace/store/tables.h"
#include "sim/mutants/mutation.h"

#include "tests/nodes/metadata/leader/lone_leader.h"

#include "tests/doctest.h"

namespace dogfs::nodes::lone_leader {
namespace {

constexpr NodeId kStranger(12);  // no row names it, so all its shards are orphans
constexpr Slot kUpperHalf(0x8000);

struct OrdersByHalf {
  size_t lower = 0;
  size_t upper = 0;
};

OrdersByHalf orders_by_half(const Orphans& orphans) {
  OrdersByHalf counts;
  for (const metadata::StrayShard& order : orphans.orders_for(kStranger, 1000))
    ++(slot_of(order.block) < kUpperHalf ? counts.lower : counts.upper);
  return counts;
}

Task<> suspect_new_blocks(Leader& leader, Orphans& orphans, ClientId client, std::string stem) {
  for (int i = 0; i < 16; ++i) {
    const std::string directory = fmt::format("/{}-{}", stem, i);  // each in a slot of its own
    co_await leader.must(metadata::MakeDirectory{.path = directory}, client);
    const auto opened = co_await leader.begin_append(client, directory + "/log");
    co_await leader.must(metadata::BeginSeal{opened.file, opened.block.block});
    co_await leader.must(metadata::FixAppend{opened.file, opened.block.block, Epoch(2), 100, {0}});
    orphans.suspect(kStranger,
                    {.block = opened.block.block, .index = 0, .generation = Generation(1)});
  }
}

// The split meets orders, and suspects whose grace period has not ended.
Task<> split_amid_orders(Leader& leader, Orphans& orphans, ClientId client, bool keeps_upper) {
  co_await leader.hear_for(NodeId(11), 1s);  // the loop begins its term
  co_await suspect_new_blocks(leader, orphans, client, "ordered");
  co_await leader.hear_for(NodeId(11), 35s);
  const OrdersByHalf before = orders_by_half(orphans);
  REQUIRE_GT(before.lower, 0);
  REQUIRE_GT(before.upper, 0);

  const auto next = co_await leader.must(metadata::RegisterClient{});
  co_await suspect_new_blocks(leader, orphans, std::get<metadata::ClientRegistered>(*next).client,
                              "suspected");
  co_await leader.must(metadata::as_operation(metadata::SplitGroup{kUpperHalf}));
  co_await leader.hear_for(NodeId(11), 35s);
  CHECK_GT(orders_by_half(orphans).lower, before.lower);
  CHECK_EQ(orders_by_half(orphans).upper, keeps_upper ? before.upper : 0);
}

template <bool kKeepsUpper>
Task<> order_orphans_and_split(Leader& leader) {
  const ClientId client = co_await with_servers(leader, 1);
  Orphans orphans(leader.env, *leader.group);
  co_await nursery(leader.env, [&](Nursery& children) {
    children.spawn(orphans.run());
    return split_amid_orders(leader, orphans, client, kKeepsUpper);
  });
}

TEST_CASE("a group stops ordering the deletion of orphans whose blocks have left it") {
  play(order_orphans_and_split<false>);
#ifdef DOGFS_MUTANTS
  mutation::plant("M9219");
  play(order_orphans_and_split<true>);
  mutation::plant("");
#endif
}

}  // namespace
}  // namespace dogfs::nodes::lone_leader
