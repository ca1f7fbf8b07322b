// Tests Raft over slow links: its timeouts, and how much a leader sends at once.

#include <algorithm>
#include <deque>
#include <string>
#include <utility>

#include "sim/mutants/mutation.h"

#include "tests/core/raft/cluster.h"

#include "tests/doctest.h"

namespace dogfs::raft {
namespace {

// Three voters. Messages arrive in order, `one_way` ticks after they were sent.
struct DelayedGroup {
  explicit DelayedGroup(uint64_t seed, Options options = {})
      : cluster(options, {.voters = 3}, seed) {}

  void report(Link link) {
    const Links links{{NodeId(1), link}, {NodeId(2), link}, {NodeId(3), link}};
    for (const auto& [node, server] : cluster.servers()) cluster.step(node, ReportLinks{links});
  }
  void pass(uint64_t ticks) {
    for (const uint64_t end = now + ticks; now < end;) {
      ++now;
      for (const auto& [node, server] : cluster.servers()) cluster.step(node, Tick{});
      for (collect(); !stalled && !wire.empty() && wire.front().first <= now; collect()) {
        if (wire.front().second.envelope.to.node != deaf)
          cluster.deliver(std::move(wire.front().second));
        wire.pop_front();
      }
    }
    REQUIRE(cluster.oracle().violations().empty());
  }
  void collect() {
    for (const auto& [node, server] : cluster.servers())
      if (node != hung) cluster.persist(node);
    while (!cluster.network().empty()) {
      const Message& message = wire.emplace_back(now + one_way, cluster.take(0)).second;
      const auto* append = std::get_if<AppendRequest>(&message.body);
      if (append == nullptr) continue;
      entries_sent += append->entries.size();
      longest_append = std::max(longest_append, append->entries.size());
    }
  }
  void commit_entries(uint64_t count, size_t bytes) {
    for (uint64_t id = 1; id <= count; ++id)
      cluster.step(cluster.leader(),
                   Propose{{{ProposalId(id), Buffer::take(std::string(bytes, 'x'))}}});
    pass(20);
  }
  NodeId a_follower() const { return NodeId(cluster.leader().value % 3 + 1); }
  uint64_t timeout() { return cluster.core(a_follower())->election_ticks(); }

  Cluster cluster;
  std::deque<std::pair<uint64_t, Message>> wire;
  uint64_t now = 0;
  uint64_t one_way = 0;
  bool stalled = false;
  NodeId deaf;  // this member gets no messages
  NodeId hung;  // this member's disk ends no write
  size_t entries_sent = 0;
  size_t longest_append = 0;
};

TEST_CASE("far voters elect a leader and keep it, also before they know their distance") {
  for (uint64_t seed = 1; seed <= 6; ++seed) {
    DelayedGroup group(seed);
    group.one_way = 15;
    group.report({.distance = seed % 2 * 30, .round_trip = 30});
    group.pass(2000);
    CHECK(group.cluster.leader());
    CHECK_EQ(group.cluster.oracle().leaders(), 1);
  }
}

TEST_CASE("a leader outlasts a queue that fills and loses packets before the host notices") {
  DelayedGroup group(1);
  group.pass(100);
  for (; group.one_way < 25; ++group.one_way) group.pass(4);
  group.stalled = true;
  group.pass(60);
  group.stalled = false;
  group.pass(200);
  CHECK(group.cluster.leader());
  CHECK_EQ(group.cluster.oracle().leaders(), 1);
  group.one_way = 0;
  group.pass(1500);
  CHECK_EQ(group.timeout(), Options().election_ticks);
}

// The ticks until a leader that hears nothing steps down, `calm` ticks after a deep queue drained.
uint64_t ticks_of_deaf_leader(uint64_t one_way, uint64_t calm) {
  DelayedGroup group(1);
  group.pass(100);
  for (; group.one_way < one_way; ++group.one_way) group.pass(4);
  group.pass(200);
  if (calm > 0) group.one_way = 0;
  group.pass(calm);
  group.deaf = group.cluster.leader();
  REQUIRE_EQ(group.cluster.oracle().leaders(), 1);
  const uint64_t begun = group.now;
  while (group.cluster.core(group.deaf)->role() == Role::kLeader) group.pass(1);
  return group.now - begun;
}

TEST_CASE("a leader that hears nothing goes on forgetting a delay that has ended") {
  CHECK_LE(ticks_of_deaf_leader(29, 140), 170);
}

TEST_CASE("a leader that hears nothing behind a deep queue steps down within 26 least timeouts") {
  CHECK_LE(ticks_of_deaf_leader(50, 0), 260);
}

TEST_CASE("the tail behind a snapshot can be cut to a size, without a new record") {
  DelayedGroup group(1);
  group.pass(100);
  group.commit_entries(20, 1000);
  const NodeId node = group.cluster.leader();
  group.cluster.compact(node);
  const Core& core = *group.cluster.core(node);
  REQUIRE_GT(core.log().bytes(), 20'000);
  const PersistNumber before = core.image().number;
  group.cluster.step(node, Compact{core.log().snapshot(), 3500});
  CHECK_EQ(core.log().bytes(), 3 * (1000 + kEntryOverheadBytes));
  CHECK_EQ(core.image().number, before);
}

TEST_CASE("repeated kills and a long partition do not slow the next failover") {
  DelayedGroup group(1);
  for (int kills = 0; kills < 8; ++kills) {
    group.pass(60);
    const NodeId killed = group.cluster.leader();
    REQUIRE(killed);
    CHECK_EQ(group.timeout(), Options().election_ticks);
    group.cluster.crash(killed);
    group.cluster.restart(killed);
  }
  group.pass(60);
  group.stalled = true;
  group.pass(1000);
  group.stalled = false;
  group.pass(60);
  REQUIRE(group.cluster.leader());
  CHECK_EQ(group.timeout(), Options().election_ticks);
}

TEST_CASE("a follower with a doubled timeout does not hold up the election of another member") {
  DelayedGroup group(1);
  for (int kills = 0; kills < 4; ++kills) {
    group.pass(60);
    const NodeId killed = group.cluster.leader();
    group.cluster.crash(killed);
    group.pass(40);
    group.cluster.restart(killed);
  }
  group.pass(20);
  const NodeId leader = group.cluster.leader();
  uint64_t longest = 0;
  for (const auto& [node, server] : group.cluster.servers()) {
    if (node == leader || longest > 30) continue;
    group.cluster.step(node, ReportLinks{{{leader, {.round_trip = 50}}}});
    longest = group.cluster.core(node)->election_ticks();
  }
  REQUIRE_GT(longest, 30);
  group.cluster.crash(leader);
  group.pass(30);
  CHECK(group.cluster.leader());
}

TEST_CASE("a follower whose link has recovered does not hold up the election of another member") {
  DelayedGroup group(1);
  group.pass(60);
  for (; group.one_way < 40; ++group.one_way) group.pass(20);
  group.one_way = 0;
  group.pass(90);
  const NodeId leader = group.cluster.leader();
  REQUIRE(leader);
  REQUIRE_GT(group.timeout(), 200);
  const NodeId restarted = group.a_follower();
  group.cluster.crash(leader);
  group.cluster.crash(restarted);
  group.cluster.restart(restarted);
  group.pass(150);
  CHECK(group.cluster.leader());
}

TEST_CASE("followers forget the long delay of a leader that died as the links recovered") {
  DelayedGroup group(1);
  group.pass(60);
  for (; group.one_way < 50; ++group.one_way) group.pass(20);
  REQUIRE_GT(group.timeout(), 420);
  group.cluster.crash(group.cluster.leader());
  group.one_way = 0;
  group.pass(50 + kMemoryTicks + 60);
  CHECK(group.cluster.leader());
}

bool replaces_slow_leader_within_a_short_memory() {
  Options options;
  options.memory_ticks = 120;
  DelayedGroup group(1, options);
  group.pass(60);
  for (; group.one_way < 30; ++group.one_way) group.pass(20);
  REQUIRE_GT(group.timeout(), 250);
  group.cluster.crash(group.cluster.leader());
  group.one_way = 0;
  group.pass(30 + options.memory_ticks);
  return bool(group.cluster.leader());
}

TEST_CASE("with a shorter memory, followers give up a slow leader sooner") {
  CHECK(replaces_slow_leader_within_a_short_memory());
}

bool replaces_hung_leader_at_once() {
  DelayedGroup group(1);
  group.pass(60);
  for (; group.one_way < 20; ++group.one_way) group.pass(20);
  group.one_way = 0;
  group.hung = group.cluster.leader();
  group.commit_entries(1, 10);
  REQUIRE_GT(group.timeout(), 100);
  group.pass(55);
  return group.cluster.leader() && group.cluster.leader() != group.hung;
}

TEST_CASE("a leader whose disk hangs spares its followers their long timeout") {
  CHECK(replaces_hung_leader_at_once());
}

#ifdef DOGFS_MUTANTS
TEST_CASE("failovers after slow links find their mutants") {
  mutation::plant("M9212");
  CHECK_FALSE(replaces_hung_leader_at_once());
  mutation::plant("M9213");
  CHECK_FALSE(replaces_slow_leader_within_a_short_memory());
  mutation::plant("");
}
#endif

TEST_CASE("a leader forgets the delay of a follower that no longer answers") {
  HeartbeatDelay delay;
  for (uint64_t now = 51; now <= 200; ++now) delay.answered(now - 50, now);
  delay.decay(200 + kMemoryTicks);
  CHECK_EQ(delay.ticks(), 50);
  delay.decay(251 + kMemoryTicks);
  CHECK_EQ(delay.ticks(), 0);
}

TEST_CASE("a stall outlasts quick answers, and is forgotten like any delay") {
  HeartbeatDelay delay;
  delay.stalled(5, 10);
  delay.answered(11, 11);
  CHECK_EQ(delay.ticks(), 5);
  delay.decay(11 + kMemoryTicks);
  CHECK_EQ(delay.ticks(), 0);
}

TEST_CASE("patience doubles after short terms, up to what the network explains, and decays") {
  TimeoutEstimator patience(10);
  const TimeoutEstimator::RoundTrip queued{.likely = 0, .longest = 30};
  patience.begin_term(10);
  patience.begin_term(20);
  CHECK_EQ(patience.ticks(queued), 40);
  CHECK_EQ(patience.ticks({}), 10);
  CHECK_EQ(patience.ticks({UINT64_MAX, UINT64_MAX}), 500);
  for (int tick = 0; tick < 1000; ++tick) patience.tick();
  patience.begin_term(10);
  CHECK_EQ(patience.ticks(queued), 10);
}

TEST_CASE("the answers that arrive together after a partition leave no delay behind") {
  HeartbeatDelay delay;
  delay.answered(1, 1);
  for (uint64_t sent_at = 2; sent_at <= 300; ++sent_at) delay.answered(sent_at, 300);
  delay.answered(301, 301);
  delay.answered(7, 301);
  delay.answered(999, 301);
  CHECK_EQ(delay.ticks(), 0);
}

TEST_CASE("a longer election timeout does not lengthen a lease") {
  Options options;
  options.lease_drift_percent = 10;
  DelayedGroup group(1, options);
  group.one_way = 2;
  group.report({.distance = 4, .round_trip = 4});
  group.pass(300);
  CHECK(group.timeout() >= 20);
  CHECK_EQ(group.cluster.core(group.cluster.leader())->lease_ticks_left(), 8 - 4);
}

TEST_CASE("a far follower that lags gets each entry once, in batches that suit its link") {
  DelayedGroup group(1);
  group.pass(100);
  const NodeId lagging = group.a_follower();
  group.cluster.crash(lagging);
  group.commit_entries(60, 10'000);
  group.report({.append_bytes = 35'000, .bytes_in_flight = 70'000});
  group.entries_sent = group.longest_append = 0;
  group.one_way = 4;
  group.cluster.restart(lagging);
  while (group.entries_sent == 0 && group.now < 1000) group.pass(1);
  CHECK_EQ(group.entries_sent, 9);
  group.pass(200);
  CHECK_EQ(group.cluster.core(lagging)->commit(), group.cluster.oracle().committed());
  CHECK_EQ(group.entries_sent, 60);
  CHECK_EQ(group.longest_append, 3);
}

TEST_CASE("a leader keeps the entries that follow a snapshot under way") {
  Options options;
  options.tail_entries = 1;
  DelayedGroup group(1, options);
  group.pass(100);
  const NodeId lagging = group.a_follower();
  group.cluster.crash(lagging);
  group.commit_entries(5, 1);
  group.cluster.compact(group.cluster.leader());
  group.cluster.restart(lagging);
  group.pass(5);
  REQUIRE_EQ(group.cluster.offers().size(), 1);
  group.commit_entries(5, 1);
  group.cluster.compact(group.cluster.leader());
  group.cluster.finish_offer(lagging, true);
  group.pass(5);
  CHECK(group.cluster.offers().empty());
  CHECK_EQ(group.cluster.core(lagging)->commit(), group.cluster.oracle().committed());
}

}  // namespace
}  // namespace dogfs::raft
