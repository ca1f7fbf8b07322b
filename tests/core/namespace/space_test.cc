// Tests the counters for space accounting, and the limit on replicas of packed small files.

#include "core/namespace/api/cluster_version.h"

#include "tests/core/namespace/objects/object_fixture.h"
#include "tests/core/namespace/packs_fixture.h"

#include "tests/doctest.h"

namespace dogfs::metadata {
namespace {

// Returns the space counters, and checks that a replica loaded from a Raft snapshot has the same.
SpaceCounts checked_space(ClusterFixture& fs) {
  CHECK(fs.machine.tables().local().space_adds_up());
  const SpaceCounts counts = fs.machine.tables().local().space();
  CHECK(copy_through_snapshot(fs.machine, 4096)->tables().local().space() == counts);
  return counts;
}

TEST_CASE("the bytes of a file count as an upload, as trash, and as removed in turn") {
  ClusterFixture fs;
  REQUIRE(fs.ask(SetTrash{.seconds = 60}));
  REQUIRE(fs.make_directory("/d"));
  const auto upload = fs.write("/d/f", {4000});
  CHECK(checked_space(fs) ==
        SpaceCounts{.upload_bytes = 4000, .data_bytes = 4000, .shard_bytes = 6000});
  REQUIRE(fs.publish(*upload, "/d/f", 4000));
  CHECK(checked_space(fs) == SpaceCounts{.data_bytes = 4000, .shard_bytes = 6000});
  REQUIRE(fs.remove("/d", true));
  CHECK_EQ(checked_space(fs).trash_bytes, 4000);
  REQUIRE(fs.remove("/.trash", true));
  CHECK(checked_space(fs) ==
        SpaceCounts{.removed_bytes = 4000, .data_bytes = 4000, .shard_bytes = 6000});
  while (fs.machine.removal_pending()) REQUIRE(fs.lead(RemoveStep{100}));
  CHECK(checked_space(fs) == SpaceCounts());
}

TEST_CASE("noncurrent versions and the parts of multipart uploads have sums of their own") {
  ObjectFixture fs("Enabled");
  fs.put_object("k", "first");
  fs.put_object("k", "second!");
  CHECK_EQ(checked_space(fs).version_bytes, 5);
  fs.delete_object("k");
  CHECK_EQ(checked_space(fs).version_bytes, 12);
  const std::string upload = fs.begin_multipart("film");
  fs.put_part("film", upload, 1, 3000);
  fs.put_part("film", upload, 1, 2000);
  CHECK_EQ(checked_space(fs).part_bytes, 2000);
}

TEST_CASE("the removed files of a pack are dead bytes") {
  Packs fs;
  const AppendOpened pack = fs.begun();
  REQUIRE_EQ(fs.pack("/a", pack, 0, 3000), "ok");
  REQUIRE_EQ(fs.pack("/b", pack, 3000, 1000), "ok");
  CHECK_EQ(checked_space(fs).shard_bytes, 3 * 4000);
  fs.settle(pack, 4000);
  REQUIRE(fs.remove("/a"));
  while (fs.machine.removal_pending()) REQUIRE(fs.lead(RemoveStep{100}));
  CHECK(checked_space(fs) ==
        SpaceCounts{.data_bytes = 4000, .dead_bytes = 3000, .shard_bytes = 6000});
}

TEST_CASE("no pack is opened while the replicas of packs crowd the disks") {
  for (const uint32_t version : {kAgingVersion - 1, kAgingVersion}) {
    Packs fs(version);
    for (uint32_t node = 1; node <= 6; ++node)
      REQUIRE(fs.lead(SetNodeSpace{NodeId(node), 2 * limits::kMiB, 0}));
    const AppendOpened pack = fs.begun();
    REQUIRE_EQ(fs.pack("/a", pack, 0, 900'000), "ok");
    CHECK_EQ(outcome(fs.open(1)), std::string(version < kAgingVersion ? "ok" : "no_space"));
    fs.settle(pack, 900'000);
    CHECK_EQ(outcome(fs.open(1)), "ok");
  }
}

}  // namespace
}  // namespace dogfs::metadata
