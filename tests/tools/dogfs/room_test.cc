#include "tools/dogfs/files/room.h"

#include "tests/doctest.h"

namespace dogfs::tool {

TEST_CASE("what fits is what different servers can take") {
  CHECK_EQ(shard_room({100, 100, 100}, 3, 3), 100u);
  CHECK_EQ(shard_room({100, 15, 100}, 3, 3), 15u);      // every block needs the full one
  CHECK_EQ(shard_room({100, 15, 100, 50}, 3, 3), 65u);  // it shares its part with another
  CHECK_EQ(shard_room({10, 10, 10, 10}, 3, 3), 13u);    // they take turns
  CHECK_EQ(shard_room({1000, 1, 1}, 2, 2), 2u);
  CHECK_EQ(shard_room({7, 8}, 1, 1), 15u);
  CHECK_EQ(shard_room({100, 0, 100}, 3, 3), 0u);
  CHECK_EQ(shard_room({100, 100}, 3, 3), 0u);
  CHECK_EQ(shard_room({}, 1, 1), 0u);
}

TEST_CASE("blocks are stored with fewer shards while enough servers can take one") {
  CHECK_EQ(shard_room({100, 100, 100}, 3, 2), 100u);
  CHECK_EQ(shard_room({100, 15, 100}, 3, 2), 100u);
  CHECK_EQ(shard_room({100, 100}, 3, 2), 100u);
  CHECK_EQ(shard_room({100, 15, 0}, 3, 2), 15u);
  CHECK_EQ(shard_room({100, 0, 0}, 3, 2), 0u);
}

}  // namespace dogfs::tool
