// Tests the oracle of the groups' servers, on hand-made layouts.
#include "sim/check/groups/group_layout.h"

#include <cstdint>
#include <initializer_list>
#include <string>

#include "tests/doctest.h"

namespace dogfs::sim {
namespace {

// Six servers, each on its own machine. Servers n and n + 3 share a zone.
struct ForgedLayout : SeenLayout {
  ForgedLayout() {
    for (uint32_t node = 1; node <= 6; ++node)
      running[NodeId(node)] = {"machine-" + std::to_string(node),
                               "zone-" + std::to_string(node % 3)};
    place(1, {1, 2, 3});
    place(2, {4, 5, 6});
  }
  void place(uint16_t group, std::initializer_list<uint32_t> nodes) {
    voters[GroupId(group)].clear();
    for (const uint32_t node : nodes) voters[GroupId(group)].insert(NodeId(node));
  }
  std::string flaw() const { return find_layout_violation(*this); }
};

TEST_CASE_FIXTURE(ForgedLayout, "a settled group has three running voters") {
  CHECK_EQ(flaw(), "");
  running.erase(NodeId(6));
  CHECK_EQ(flaw(), "group 2 keeps dead node 6");
  place(2, {4, 5});
  CHECK_EQ(flaw(), "group 2 has 2 voters");
}

TEST_CASE_FIXTURE(ForgedLayout, "voters share a zone or a machine only if there is no third") {
  running[NodeId(2)].zone = "zone-1";
  CHECK_EQ(flaw(), "group 1 has its majority in zone-1");
  running[NodeId(5)].zone = "zone-1";
  CHECK_EQ(flaw(), "");
  running[NodeId(2)].machine = "machine-1";
  CHECK_EQ(flaw(), "group 1 has its majority in machine-1");
}

TEST_CASE_FIXTURE(ForgedLayout, "no group joins two separate sets of servers") {
  place(3, {1, 2, 3});
  CHECK_EQ(flaw(), "");
  place(3, {1, 2, 6});
  CHECK_EQ(flaw(), "group 3 lies across the servers of groups 1 and 2");
}

}  // namespace
}  // namespace dogfs::sim
