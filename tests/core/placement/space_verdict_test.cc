#include "core/placement/space_verdict.h"

#include "core/placement/space_level.h"

#include "tests/doctest.h"

namespace dogfs::placement {

TEST_CASE("bytes fit up to the part of the reserve that their use must leave") {
  constexpr SpaceFigures kDisk{.capacity_bytes = 1000, .free_bytes = 80};
  for (const auto& [use, most] :
       {std::pair{SpaceUse::kNewData, 30U}, {SpaceUse::kRepair, 55U}, {SpaceUse::kFreeing, 80U}}) {
    CHECK(judge_space(kDisk, most, use) == SpaceVerdict::kFits);
    CHECK(judge_space(kDisk, most + 1, use) == SpaceVerdict::kFull);
    CHECK_EQ(bytes_to_free(kDisk, most + 7, use), 7);
    CHECK(judge_space(kDisk, UINT64_MAX, use) == SpaceVerdict::kFull);
  }
  CHECK(judge_space(figures_of_usage(1000, 2000), 1, SpaceUse::kFreeing) == SpaceVerdict::kFull);
}

TEST_CASE("a server that has told no capacity is not full") {
  CHECK(judge_space({}, limits::kGiB, SpaceUse::kNewData) == SpaceVerdict::kUnknown);
  CHECK_EQ(bytes_to_free({}, limits::kGiB, SpaceUse::kNewData), 0);
  CHECK(takes_shards(Node(), limits::kGiB));
}

TEST_CASE("placement passes a server over exactly if the shard's file would enter the reserve") {
  Node server;
  server.capacity_bytes = 100 * limits::kMiB;
  server.used_bytes = 94 * limits::kMiB - kShardFileOverhead;
  CHECK(takes_shards(server, limits::kMiB));
  CHECK_FALSE(takes_shards(server, limits::kMiB + 1));
}

}  // namespace dogfs::placement
