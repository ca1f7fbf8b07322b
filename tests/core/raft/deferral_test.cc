// Tests that a lone entry first goes only to the fastest quorum (core/raft/README.md, "Deferral").
#include <string>

#include "tests/core/raft/cluster.h"

#include "tests/doctest.h"

namespace dogfs::raft {
namespace {

// Node 1 leads, and node 2 was the first to acknowledge an entry.
struct DeferringGroup {
  static constexpr NodeId kLeader{1};
  static constexpr NodeId kQuick{2};
  static constexpr NodeId kDeferred{3};

  explicit DeferringGroup(uint64_t seed = 1) : cluster({.tail_entries = 0}, {}, seed) {
    while (!cluster.leader()) step(kLeader, Tick{});
  }
  void step(NodeId node, Input input) {
    cluster.step(node, std::move(input));
    cluster.settle();
  }
  static Propose entries(size_t count, size_t bytes = 1) {
    const Proposal proposal{ProposalId(1), Buffer::take(std::string(bytes, 'x'))};
    return {.proposals = std::vector(count, proposal), .may_defer = true};
  }
  void propose() { step(kLeader, entries(1)); }
  void deliver_all() {
    while (!cluster.network().empty()) cluster.deliver(cluster.take(0));
  }
  uint64_t last() { return cluster.core(kLeader)->last().index.value; }
  uint64_t missing(NodeId node) { return last() - cluster.core(node)->last().index.value; }
  uint64_t unapplied(NodeId node) { return last() - cluster.core(node)->commit().value; }

  Cluster cluster;
};

TEST_CASE_FIXTURE(DeferringGroup, "lone entries reach a quorum at once, and all with the tick") {
  for (int i = 0; i < 10; ++i) propose();
  CHECK_EQ(unapplied(kLeader), 0);
  CHECK_EQ(missing(kQuick), 0);
  CHECK_EQ(unapplied(kQuick), 10);
  CHECK_EQ(missing(kDeferred), 10);
  const PersistNumber before = cluster.core(kDeferred)->persist_issued();
  step(kLeader, Tick{});
  CHECK_EQ(unapplied(kQuick), 0);
  CHECK_EQ(unapplied(kDeferred), 0);
  CHECK_EQ(cluster.core(kDeferred)->persist_issued(), before.next());
}

TEST_CASE_FIXTURE(DeferringGroup, "a dead follower holds a lone entry up for one tick, once") {
  cluster.crash(kQuick);
  propose();
  CHECK_EQ(unapplied(kLeader), 1);
  for (int tick = 0; tick < 3; ++tick) {
    step(kLeader, Tick{});
    CHECK_EQ(unapplied(kLeader), 0);
    propose();
    propose();
    CHECK_EQ(unapplied(kLeader), 0);
  }
}

TEST_CASE_FIXTURE(DeferringGroup, "a leader with the slowest disk defers no voter") {
  step(kLeader, Tick{});
  for (int i = 0; i < 3; ++i) {
    cluster.step(kLeader, entries(1));
    deliver_all();
    cluster.persist(kQuick);
    cluster.persist(kDeferred);
    deliver_all();
    CHECK_EQ(unapplied(kLeader), 0);
  }
}

TEST_CASE_FIXTURE(DeferringGroup, "a deferral ends before the tick") {
  propose();
  REQUIRE_EQ(missing(kDeferred), 1);
  SUBCASE("under load") { step(kLeader, entries(5)); }
  SUBCASE("at its limit of bytes") { step(kLeader, entries(2, 128 * limits::kKiB)); }
  SUBCASE("at its limit of entries") {
    for (int i = 0; i < 64; ++i) propose();
  }
  SUBCASE("if the host forbids it") { step(kLeader, Propose{entries(1).proposals}); }
  SUBCASE("before the log forgets its entries") {
    cluster.compact(kLeader);
    deliver_all();
    CHECK(cluster.offers().empty());
  }
  SUBCASE("for a transfer") {
    step(kLeader, TransferLeadership{cluster.server(kDeferred).self});
    CHECK_EQ(cluster.leader(), kDeferred);
  }
  SUBCASE("for a change of the members") {
    const Membership wanted{{cluster.server(kLeader).self, cluster.server(kDeferred).self}, {}};
    step(kLeader, ChangeMembership{ProposalId(2), wanted});
    CHECK_EQ(unapplied(kLeader), 0);
  }
  CHECK_EQ(missing(kDeferred), 0);
}

TEST_CASE("the first timeout elects a leader, even that of a deferred follower") {
  using Group = DeferringGroup;
  for (uint64_t seed = 0; seed < 20; ++seed) {
    Group group(seed);
    group.propose();
    group.cluster.crash(Group::kLeader);
    while (group.cluster.network().empty()) {
      group.cluster.step(Group::kQuick, Tick{});
      group.cluster.step(Group::kDeferred, Tick{});
    }
    group.cluster.settle();
    CHECK_EQ(group.cluster.leader(), Group::kQuick);
  }
}

}  // namespace
}  // namespace dogfs::raft
