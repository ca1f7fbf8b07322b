#include "sim/run/runner/network/network_run.h"

#include "tests/sanitizer.h"

#include "tests/doctest.h"

namespace dogfs::sim {
namespace {

TEST_CASE("every interface nearly fills a simulated link" * doctest::skip(kSanitized)) {
  using enum NetworkWork;
  const NetworkRun run{.bytes_per_second = 500'000,
                       .round_trip = 20ms,
                       .large_bytes = 4 << 20,
                       .photos = 2,
                       .photo_bytes = 2 << 20};
  const Duration plain = simulate_network(run, kPlainTcp).value().time;
  for (const auto work : {kGet, kPut, kGetPhotos, kS3Get, kS3Put, kMountRead, kMountWrite}) {
    const auto figure = simulate_network(run, work);
    CAPTURE(static_cast<int>(work));
    REQUIRE_MESSAGE(figure.has_value(), figure.error().message);
    const bool puts = work == kPut || work == kS3Put || work == kMountWrite;
    CHECK(figure->time > plain * 9 / 10);
    CHECK(figure->time * 9 / 10 < (puts ? plain * 3 / 2 : plain));
  }
}

TEST_CASE("short requests take few round trips on a simulated link") {
  const NetworkRun run{.bytes_per_second = 125'000'000, .round_trip = 80ms};
  const auto trips = [&](NetworkWork work) {
    return (simulate_network(run, work).value().time + 40ms) / 80ms;
  };
  const auto fresh = trips(NetworkWork::kFreshStat);
  CHECK(fresh >= 3);  // round trips for TCP, TLS and the request
  CHECK(fresh <= 6);
  CHECK(trips(NetworkWork::kSmallGet) <= 2);
  CHECK(trips(NetworkWork::kSmallPut) <= 3);
}

}  // namespace
}  // namespace dogfs::sim
