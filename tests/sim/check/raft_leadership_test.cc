#include "sim/check/raft/raft_leadership.h"

#include <vector>

#include "tests/doctest.h"

namespace dogfs::sim {
namespace {

// Feeds hand-made steps of a three-member Raft group to the leadership oracle.
class ForgedGroup {
 public:
  struct Step {
    uint32_t node = 0;
    uint64_t term = 0;
    uint32_t vote = 0;
    bool leads = false;
    bool durable = true;  // whether the node's vote is durable
    Duration at{};
    // NOLINTBEGIN(readability-redundant-member-init): steps may leave the members out
    std::optional<Duration> lease_left = {};
    std::vector<uint64_t> log = {};  // the terms of its entries, all durable
    // NOLINTEND(readability-redundant-member-init)
  };

  void step(const Step& step) { oracle.stepped(seen(step), log_with(step.log)); }
  void believe(const Step& leader, uint32_t follower, uint64_t match) {
    oracle.check_follower_progress(seen(leader), log_with(leader.log), member_at(follower),
                                   LogIndex(match));
  }
  // Elects `node` with the vote of node 3.
  void elect(uint32_t node, uint64_t term, Duration at) {
    step({.node = 3, .term = term, .vote = node, .at = at});
    step({.node = node, .term = term, .vote = node, .leads = true, .at = at});
  }
  void renew(Duration at, std::optional<Duration> left) {
    step({.node = 1, .term = 1, .vote = 1, .leads = true, .at = at, .lease_left = left});
  }

  Violations violations;
  RaftLeadership oracle{violations};
  raft::Configuration configuration{.voters = {member_at(1), member_at(2), member_at(3)}};

  static raft::Member member_at(uint32_t node) { return {NodeId(node), StoreId(node)}; }

 private:
  raft::Log log_with(const std::vector<uint64_t>& terms) const {
    raft::Recovered recovered;
    recovered.snapshot.configuration = configuration;
    for (size_t i = 0; i < terms.size(); ++i)
      recovered.entries.push_back(
          {.index = LogIndex(i + 1), .term = Term(terms[i]), .payload = {}});
    return raft::Log(std::move(recovered));
  }
  static RaftLeadership::Seen seen(const Step& step) {
    return {.member = member_at(step.node),
            .role = step.leads ? raft::Role::kLeader : raft::Role::kFollower,
            .state = {Term(step.term), step.vote == 0 ? raft::Member() : member_at(step.vote)},
            .persist_issued = raft::PersistNumber(step.term),
            .persist_done = raft::PersistNumber(step.durable ? step.term : step.term - 1),
            .now = Instant(step.at),
            .lease_left = step.lease_left};
  }
};

TEST_CASE("a leader needs the durable votes of a majority, given to it in its term") {
  const auto breaches = [](const ForgedGroup::Step& voter) {
    ForgedGroup group;
    group.step(voter);
    group.step({.node = 1, .term = 2, .vote = 1, .leads = true});
    CHECK_EQ(group.oracle.counts().elections, 1);
    return group.violations.count(Oracle::kVotes);
  };
  CHECK_EQ(breaches({.node = 2, .term = 2, .vote = 1}), 0);
  CHECK_EQ(breaches({.node = 2, .term = 1, .vote = 1}), 1);
  CHECK_EQ(breaches({.node = 2, .term = 2, .vote = 3}), 1);
  CHECK_EQ(breaches({.node = 2, .term = 2, .vote = 1, .durable = false}), 1);
  CHECK_EQ(breaches({.node = 4, .term = 2, .vote = 1}), 1);
}

TEST_CASE("a leader of a joint configuration needs the votes of both halves") {
  ForgedGroup group;
  group.configuration.outgoing = {ForgedGroup::member_at(1), ForgedGroup::member_at(4),
                                  ForgedGroup::member_at(5)};
  group.elect(1, 1, 0s);
  CHECK_EQ(group.violations.count(Oracle::kVotes), 1);
}

TEST_CASE("a match index is that of an entry which the follower held durably in that term") {
  const auto breaches = [](const ForgedGroup::Step& follower, uint64_t match) {
    ForgedGroup group;
    group.step(follower);
    group.believe({.node = 1, .term = 3, .log = {1, 1, 3, 3}}, 2, match);
    CHECK_EQ(group.oracle.counts().matches, 1);
    return group.violations.count(Oracle::kMatchIndex);
  };
  CHECK_EQ(breaches({.node = 2, .term = 3, .log = {1, 1, 3}}, 3), 0);
  CHECK_EQ(breaches({.node = 2, .term = 3, .log = {1, 1, 2, 2}}, 2), 0);
  CHECK_EQ(breaches({.node = 2, .term = 3, .log = {1, 1, 3}}, 4), 1);
  CHECK_EQ(breaches({.node = 2, .term = 3, .log = {1, 1, 2, 2}}, 3), 1);
  CHECK_EQ(breaches({.node = 2, .term = 2, .log = {1, 1}}, 2), 1);
}

TEST_CASE("nobody is elected before the lease of an earlier leader has run out") {
  const auto breaches = [](Duration elected) {
    ForgedGroup group;
    group.elect(1, 1, 0s);
    group.renew(1s, 400ms);
    group.elect(2, 2, elected);
    CHECK_EQ(group.oracle.counts().leases, 1);
    return group.violations.count(Oracle::kLease);
  };
  CHECK_EQ(breaches(1400ms), 0);
  CHECK_EQ(breaches(1399ms), 1);
}

TEST_CASE("a lease that was given up binds nobody") {
  ForgedGroup group;
  group.elect(1, 1, 0s);
  group.renew(1s, 400ms);
  group.renew(1100ms, std::nullopt);
  group.elect(2, 2, 1101ms);
  CHECK(group.violations.empty());
}

TEST_CASE("a replaced leader has no lease, once it has been given the ticks that were due") {
  const auto breaches = [](Duration given_up) {
    ForgedGroup group;
    group.elect(1, 1, 0s);
    group.elect(2, 2, 2s);
    group.renew(3s, 0ms);
    group.renew(given_up, std::nullopt);
    return group.violations.count(Oracle::kLease);
  };
  CHECK_EQ(breaches(3s), 0);
  CHECK_EQ(breaches(3001ms), 1);
}

}  // namespace
}  // namespace dogfs::sim
