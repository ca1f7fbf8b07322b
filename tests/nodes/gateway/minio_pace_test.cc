// How far a follower believes MinIO's stream of events to be complete.

#include "nodes/gateway/import/follow/minio_pace.h"

#include <algorithm>

#include "core/base/random.h"

#include "tests/doctest.h"

namespace dogfs::nodes::testing {
namespace {

// MinIO's clock has nothing to do with the follower's.
WallTime minio_time(Instant time) {
  return {(time.time_since_epoch() + std::chrono::hours(400'000)).count()};
}

TEST_CASE("a stream of MinIO is never complete beyond a record that has yet to arrive") {
  for (uint64_t seed = 1; seed <= 200; ++seed) {
    Random random(seed);
    MinioPace pace{Instant()};
    const Duration per_record = std::chrono::milliseconds(random.between(1, 20));
    Instant link_free;
    Instant next_ping(1s);
    uint64_t burst = 0;
    for (Instant made(10ms); made < Instant(60s);) {
      for (; next_ping <= made; next_ping += 1s)
        pace.hear_ping(link_free = std::max(link_free, next_ping));
      REQUIRE_MESSAGE(pace.through() <= made, "seed " << seed);
      pace.hear_record(minio_time(made), link_free = std::max(link_free, made) + per_record);
      if (burst == 0 && random.chance(1, 20)) burst = random.below(2000);
      made += burst > 0 ? 1ms : std::chrono::milliseconds(random.below(4000));
      burst -= std::min<uint64_t>(burst, 1);
    }
  }
}

TEST_CASE("a stream of MinIO without a backlog is at most three seconds behind") {
  for (const Duration between_records : {Duration(20ms), Duration(700ms), Duration(1h)}) {
    MinioPace pace{Instant()};
    for (Instant now(20ms); now < Instant(600s); now += 20ms) {
      if (now.time_since_epoch() % between_records == 0s) pace.hear_record(minio_time(now), now);
      if (now.time_since_epoch() % 1s == 0s) pace.hear_ping(now);
      REQUIRE(now - pace.through() <= 3s);
    }
    CHECK_FALSE(pace.take_suspected_loss());
  }
}

TEST_CASE("a long backlog of MinIO counts as a loss of events, also when it has ended") {
  MinioPace pace{Instant()};
  Instant now;
  for (int i = 0; i < 1000; ++i) pace.hear_record(minio_time(Instant()), now += 10ms);
  CHECK(pace.take_suspected_loss());
  CHECK_FALSE(pace.take_suspected_loss());
  for (int i = 0; i < 2; ++i) pace.hear_ping(now += 1s);
  CHECK(pace.take_suspected_loss());
}

}  // namespace
}  // namespace dogfs::nodes::testing
