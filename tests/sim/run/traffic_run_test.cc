#include "sim/run/runner/scale/traffic_run.h"

#include "tests/sanitizer.h"

#include "tests/doctest.h"

namespace dogfs::sim {

TEST_CASE("no metadata server carries the chunk servers alone" * doctest::skip(kSanitized)) {
  const auto figures = measure_traffic({.metadata = 6, .chunk = 60, .groups = 8});
  REQUIRE_MESSAGE(figures.has_value(), (figures ? "" : figures.error().message));
  CHECK_GT(figures->puts, 100);
  CHECK_GT(figures->shards_deleted, 100);
  CHECK_GT(figures->repair_bytes, 0);
  CHECK_LE(figures->busiest_ratio(), 2.0);
  uint64_t with_chunk_servers = 0;
  for (const auto& server : figures->servers) with_chunk_servers += server.with_chunk_servers;
  for (const auto& server : figures->servers)
    CHECK_LE(server.with_chunk_servers * figures->servers.size(), 2 * with_chunk_servers);
}

}  // namespace dogfs::sim
