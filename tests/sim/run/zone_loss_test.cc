#include "sim/run/runner/scale/zone_loss.h"

#include "tests/sanitizer.h"

#include "tests/doctest.h"

namespace dogfs::sim {

TEST_CASE("a lost zone costs no block, and all servers left share the work" *
          doctest::skip(kSanitized)) {
  const ZoneLoss loss =
      lose_zone({.blocks = 20'000, .policy = placement::Policy::parse("rs-6-3").value()});
  CHECK_EQ(loss.blocks_lost, 0);
  CHECK_EQ(loss.blocks_lacking, 0);
  CHECK_GT(loss.blocks_hit, 15'000);
  CHECK_EQ(loss.shards_rebuilt, loss.blocks_hit);
  CHECK_EQ(loss.repair_bytes.size(), 90);
  CHECK_LE(loss.busiest_percent(), 120);
}

TEST_CASE("a zone that has more shards of a block than it can spare takes blocks with it") {
  const ZoneLoss loss = lose_zone({.servers = 12,
                                   .zones = 2,
                                   .blocks = 100,
                                   .policy = placement::Policy::parse("rs-4-2").value()});
  CHECK_EQ(loss.blocks_lost, 100);
}

}  // namespace dogfs::sim
