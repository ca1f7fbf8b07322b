#include "core/placement/file_capacity.h"

#include "core/placement/space_level.h"

#include "tests/doctest.h"

namespace dogfs::placement {

TEST_CASE("what fits is what different servers can take") {
  CHECK_EQ(shard_capacity({100, 100, 100}, 3, 3), 100u);
  CHECK_EQ(shard_capacity({100, 15, 100}, 3, 3), 15u);      // every block needs the fullest server
  CHECK_EQ(shard_capacity({100, 15, 100, 50}, 3, 3), 65u);  // two servers share one shard per block
  CHECK_EQ(shard_capacity({10, 10, 10, 10}, 3, 3), 13u);    // blocks rotate over the servers
  CHECK_EQ(shard_capacity({1000, 1, 1}, 2, 2), 2u);
  CHECK_EQ(shard_capacity({7, 8}, 1, 1), 15u);
  CHECK_EQ(shard_capacity({100, 0, 100}, 3, 3), 0u);
  CHECK_EQ(shard_capacity({100, 100}, 3, 3), 0u);
  CHECK_EQ(shard_capacity({}, 1, 1), 0u);
}

TEST_CASE("blocks are stored with fewer shards while enough servers can take one") {
  CHECK_EQ(shard_capacity({100, 100, 100}, 3, 2), 100u);
  CHECK_EQ(shard_capacity({100, 15, 100}, 3, 2), 100u);
  CHECK_EQ(shard_capacity({100, 100}, 3, 2), 100u);
  CHECK_EQ(shard_capacity({100, 15, 0}, 3, 2), 15u);
  CHECK_EQ(shard_capacity({100, 0, 0}, 3, 2), 0u);
}

TEST_CASE("new data leaves the reserve free, repair half of it, and the rewriter none") {
  Node server;
  server.capacity_bytes = 100 * limits::kMiB;
  server.used_bytes = 96 * limits::kMiB;
  CHECK_EQ(free_bytes_for(server, SpaceUse::kNewData), 0);
  CHECK_EQ(free_bytes_for(server, SpaceUse::kRepair), 3 * limits::kMiB / 2);
  CHECK_EQ(free_bytes_for(server, SpaceUse::kFreeing), 4 * limits::kMiB);
  CHECK_FALSE(takes_shards(server));
  CHECK(space_level_on(server, limits::kMiB, SpaceUse::kRepair) == SpaceLevel::kTight);
  CHECK(space_level_on(server, limits::kMiB, SpaceUse::kRepair, limits::kMiB) == SpaceLevel::kNone);
}

TEST_CASE("each large disk of a server keeps one GiB") {
  Node server;
  server.disks = 12;
  server.capacity_bytes = 12'000 * limits::kGiB;
  server.used_bytes = server.capacity_bytes - 12 * limits::kGiB;
  CHECK_FALSE(takes_shards(server));
  server.used_bytes -= limits::kGiB;
  CHECK_EQ(free_bytes_for(server, SpaceUse::kNewData), limits::kGiB);
  CHECK(space_level_on(server, limits::kMiB, SpaceUse::kNewData) == SpaceLevel::kAmple);
}

}  // namespace dogfs::placement
