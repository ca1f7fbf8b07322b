// Tests the plan that assigns the replicas of metadata groups to servers.
#include "nodes/metadata/partition/member_plan.h"

#include <algorithm>
#include <map>
#include <ranges>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <rapidcheck.h>

#include "core/base/random.h"

#include "tests/doctest.h"

namespace dogfs::nodes {
namespace {

struct PlannedCluster {
  // All groups are on all servers, as after a split. Each server is alone at its site.
  PlannedCluster(uint32_t servers, uint32_t groups) {
    for (uint32_t node = 1; node <= servers; ++node) add(node);
    for (uint32_t group = 0; group <= groups; ++group) {
      const auto first = static_cast<uint16_t>(10 * group);
      layout.groups.push_back({.slots = {first, static_cast<uint16_t>(group == 0 ? 0 : first + 9)},
                               .voters = layout.servers,
                               .leader = NodeId(1),
                               .at_rest = true});
    }
  }

  void add(uint32_t node) { layout.servers.push_back({NodeId(node), StoreId(node)}); }

  // Assigns zones and machines. Each string has one letter per server.
  void place(const std::string& zones, const std::string& machines) {
    std::map<NodeId, placement::ServerLocation> sites;
    for (uint32_t i = 0; i < zones.size(); ++i)
      sites[NodeId(i + 1)] = {zones.substr(i, 1), machines.substr(i, 1)};
    layout.sites = placement::Sites(sites);
  }

  void scatter(Random& random) {
    for (size_t group = 1; group < layout.groups.size(); ++group) {
      std::vector<raft::Member>& voters = layout.groups[group].voters = layout.servers;
      while (voters.size() > kGroupVoters)
        voters.erase(voters.begin() + static_cast<int>(random.below(voters.size())));
    }
  }

  // The following methods return how many new replicas they created.
  size_t make(const GroupMove& move) {
    std::vector<raft::Member>& voters = layout.groups.at(move.group.value / 10).voters;
    const auto copies = std::ranges::count_if(
        move.voters, [&](const raft::Member& one) { return std::ranges::count(voters, one) == 0; });
    voters = move.voters;
    return static_cast<size_t>(copies);
  }
  size_t mend() {
    size_t copies = 0;
    for (const GroupMove& move : needed_moves(layout, choose_sets(layout))) copies += make(move);
    return copies;
  }
  size_t settle() {
    size_t copies = mend();
    const ServerSets sets = choose_sets(layout);
    while (const auto move = improving_move(layout, sets)) {
      copies += make(*move);
      REQUIRE(copies < 1000);
    }
    return copies;
  }

  void lose(uint32_t node) {
    layout.silent.emplace(node);
    layout.dead.emplace(node);
    for (GroupLayout::Group& group : layout.groups)
      if (std::ranges::count(group.voters, NodeId(node), &raft::Member::node) > 0)
        group.silent.emplace(node);
  }

  std::map<std::vector<raft::Member>, size_t> groups_by_set() const {
    std::map<std::vector<raft::Member>, size_t> groups;
    for (const GroupLayout::Group& group : layout.data_groups()) ++groups[group.voters];
    return groups;
  }
  size_t unevenness() const {
    std::map<raft::Member, size_t> replicas;
    for (const raft::Member& server : layout.servers) replicas[server] = 0;
    for (const GroupLayout::Group& group : layout.data_groups())
      for (const raft::Member& voter : group.voters) ++replicas[voter];
    const auto [least, most] = std::ranges::minmax(replicas | std::views::values);
    return most - least;
  }
  size_t fatal_pairs() const {
    std::set<std::pair<NodeId, NodeId>> pairs;
    for (const GroupLayout::Group& group : layout.data_groups())
      for (const raft::Member& a : group.voters)
        for (const raft::Member& b : group.voters)
          if (a < b) pairs.emplace(a.node, b.node);
    return pairs.size();
  }

  GroupLayout layout;
};

TEST_CASE("twelve servers on three machines are four triples with equal groups and leaders") {
  PlannedCluster cluster(12, 24);
  cluster.place("aaaabbbbcccc", "aaaabbbbcccc");
  CHECK_EQ(cluster.mend(), 0);
  CHECK_EQ(cluster.fatal_pairs(), 12);
  for (const auto& [set, groups] : cluster.groups_by_set()) {
    CHECK_EQ(groups, 6);
    CHECK_EQ(cluster.layout.sites.count(node_ids(set)).machines, 3);
  }
  for (GroupLayout::Group& group : cluster.layout.groups) group.leader = group.voters.front().node;
  for (const auto& [group, leader] : handovers(cluster.layout))
    cluster.layout.groups[group.value / 10].leader = leader;
  std::map<NodeId, size_t> led;
  for (const GroupLayout::Group& group : cluster.layout.data_groups()) ++led[group.leader];
  CHECK_EQ(std::ranges::max(led | std::views::values), 2);
}

TEST_CASE("servers that come or go cost only the copies that they take or held") {
  PlannedCluster cluster(9, 12);
  cluster.settle();
  for (const uint32_t node : {10u, 11u, 12u}) cluster.add(node);
  CHECK_EQ(cluster.settle(), 9);
  cluster.layout.servers.erase(cluster.layout.servers.begin() + 1);
  cluster.add(13);
  CHECK_EQ(cluster.settle(), 3);
  CHECK_EQ(cluster.fatal_pairs(), 12);
}

TEST_CASE("a dead member is replaced in its own zone, and only by a server that answers") {
  PlannedCluster cluster(6, 1);
  cluster.place("abcabc", "abcdef");
  cluster.mend();
  cluster.lose(2);
  cluster.layout.silent.insert({NodeId(4), NodeId(5), NodeId(6)});
  CHECK_EQ(cluster.mend(), 0);
  cluster.layout.silent = {NodeId(2)};
  CHECK_EQ(cluster.mend(), 1);
  CHECK(
      (node_ids(cluster.layout.groups[1].voters) == std::vector{NodeId(1), NodeId(3), NodeId(5)}));
}

TEST_CASE("a member stays while its group hears it, or has no leader") {
  PlannedCluster cluster(6, 1);
  cluster.mend();
  cluster.lose(2);
  cluster.layout.groups[1].leader = NodeId();
  CHECK_EQ(cluster.mend(), 0);
  cluster.layout.groups[1].leader = NodeId(1);
  cluster.layout.groups[1].silent.clear();
  CHECK_EQ(cluster.mend(), 0);
}

TEST_CASE("a group of five keeps its size unless only three members can be spread") {
  PlannedCluster cluster(5, 1);
  cluster.place("aabbc", "aabbc");
  cluster.settle();
  CHECK_EQ(cluster.layout.groups[1].voters.size(), 5);
  cluster.place("aaabc", "aaabc");
  cluster.settle();
  CHECK_EQ(cluster.layout.groups[1].voters.size(), 3);
}

TEST_CASE("groups from anywhere end on few sets, evenly, and a new leader leaves them there") {
  CHECK(rc::check([] {
    Random random(*rc::gen::arbitrary<uint64_t>());
    const auto servers = static_cast<uint32_t>(random.between(3, 14));
    PlannedCluster cluster(servers, servers + static_cast<uint32_t>(random.below(12)));
    cluster.scatter(random);
    RC_ASSERT(cluster.mend() == 0u);  // without `auto on`, manually placed groups stay
    cluster.settle();
    RC_ASSERT(cluster.unevenness() <= (servers % 3 == 0 ? 1u : 2u));
    RC_ASSERT(cluster.fatal_pairs() <= servers + 5);  // five servers sharing groups make ten pairs
    RC_ASSERT(cluster.settle() == 0u);
  }));
}

TEST_CASE("groups end in as many zones and on as many machines as there are, up to three") {
  CHECK(rc::check([] {
    Random random(*rc::gen::arbitrary<uint64_t>());
    const auto servers = static_cast<uint32_t>(random.between(3, 12));
    const uint64_t zone_count = random.between(1, 4);
    const uint64_t machine_count = random.between(1, 6);
    std::string zones;
    std::string machines;
    for (uint32_t i = 0; i < servers; ++i) {
      const uint64_t machine = random.below(machine_count);
      machines += static_cast<char>('a' + machine);
      zones += static_cast<char>('a' + machine % zone_count);
    }
    PlannedCluster cluster(servers, static_cast<uint32_t>(random.between(1, 12)));
    cluster.place(zones, machines);
    if (servers <= kGroupVotersMax || random.chance(1, 2)) {
      cluster.scatter(random);
      cluster.settle();
    } else {
      cluster.mend();
    }
    for (const GroupLayout::Group& group : cluster.layout.data_groups())
      for (const std::string& domains : {zones, machines}) {
        std::set<char> used;
        for (const raft::Member& voter : group.voters) used.insert(domains[voter.node.value - 1]);
        const std::set<char> all(domains.begin(), domains.end());
        RC_ASSERT(used.size() == std::min(all.size(), kGroupVoters));
      }
  }));
}

}  // namespace
}  // namespace dogfs::nodes
