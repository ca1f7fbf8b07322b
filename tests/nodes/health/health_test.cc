#include "nodes/health/health.h"

#include "core/namespace/cluster_version.h"
#include "nodes/client/client.h"
#include "nodes/client/group_admin.h"

#include "tests/doctest.h"

namespace dogfs::nodes {
namespace {

// Six sound chunk servers with rs-4-2, in so many zones.
struct Examined {
  explicit Examined(uint32_t zones = 6) {
    status.settings.cluster_version = metadata::kPlacementsVersion;
    status.settings.policy = placement::Policy::parse("rs-4-2").value();
    group.repair.surveyed = true;
    for (uint32_t i = 1; i <= 6; ++i) {
      const std::string name = fmt::format("chunk-{}", i);
      REQUIRE(status.map.put({.id = NodeId(i),
                              .kind = placement::NodeKind::kChunk,
                              .name = name,
                              .store = StoreId(i),
                              .address = name + ":7001",
                              .zone = fmt::format("zone-{}", i % zones),
                              .disks = 1,
                              .state = placement::NodeState::kLive}));
      group.disks.push_back({.node = NodeId(i), .name = name, .disks = {{.name = "/data"}}});
    }
  }
  std::string codes() const {
    std::string text;
    for (const Finding& finding : findings(group, status)) text += finding.code;
    return text;
  }

  GroupView group;
  ClusterStatus status;
};

TEST_CASE("status warns when the loss of one zone would be too much") {
  CHECK_EQ(Examined(3).codes(), "");
  CHECK_EQ(Examined(2).codes(), "TOO_FEW_ZONES");
}

TEST_CASE("status tells a failing disk from a failed one and from one that is not mounted") {
  Examined cluster;
  proto::DiskReport& disk = cluster.group.disks[0].disks[0];
  disk.doubted = 1;
  CHECK_EQ(cluster.codes(), "");
  disk.doubted = 10;
  CHECK_EQ(cluster.codes(), "DISK_FAILING");
  disk.failure = "it gave no answer";
  CHECK_EQ(cluster.codes(), "DISK_FAILED");
  disk.unmounted = true;
  CHECK_EQ(cluster.codes(), "DISK_NOT_MOUNTED");
}

TEST_CASE("status warns of a clock that is off in either direction") {
  Examined cluster;
  for (const int64_t ahead : {-61, 3, 61}) {
    cluster.group.disks[0].clock_ahead_seconds = ahead;
    CHECK_EQ(cluster.codes(), ahead == 3 ? "" : "CLOCK_SKEW");
  }
}

TEST_CASE("status names a server that died while it was emptied") {
  Examined cluster;
  REQUIRE(cluster.status.map.set_state(NodeId(1), placement::NodeState::kDraining));
  CHECK_EQ(cluster.codes(), "");
  cluster.group.disks[0].dead = true;
  CHECK_EQ(cluster.codes(), "SERVER_DEAD");
}

}  // namespace
}  // namespace dogfs::nodes
