// Open files, readahead and the cache: the requests that they save. sim/run/workloads/reads checks
// their bytes under faults.
#include "nodes/client/open_file.h"

#include "core/env/nursery.h"
#include "nodes/client/put/put_parts.h"
#include "nodes/client/read/readahead.h"
#include "nodes/transport/session.h"

#include "tests/nodes/local_cluster.h"

#include "tests/doctest.h"

namespace dogfs::nodes::testing {
namespace {

constexpr uint64_t kOpenedBytes = 3 * limits::kMiB;

struct OpenFileFixture {
  using Body = Task<> (*)(Env&, Client&, OpenFile&, OpenFileFixture&);

  void run(Body body) {
    REQUIRE(cluster.run([&](Env& env, Client& client) { return open_and(env, client, body); }));
  }
  Task<> open_and(Env& env, Client& client, Body body) {
    MemorySource source(bytes);
    const auto stored = co_await client.put("/f", source, {});
    REQUIRE(stored);
    const auto file = co_await client.open("/f");
    REQUIRE(file);
    CHECK_EQ((*file)->length(), bytes.size());
    co_await body(env, client, **file, *this);
    counts = client.read_counts();
  }
  Task<> read(OpenFile& file, uint64_t offset, size_t length) const {
    const auto got = co_await file.read(offset, length);
    REQUIRE(got);
    CHECK((got->text() == bytes.substr(std::min<size_t>(offset, bytes.size()), length)));
  }

  const std::string bytes = pattern(kOpenedBytes, 1);
  ReadCounts counts;
  LocalCluster cluster{{}};
};

Task<> read_without_metadata(Env&, Client&, OpenFile& file, OpenFileFixture& scene) {
  scene.cluster.world.after(0s, [&scene] { scene.cluster.metadata_host.crash(); });
  for (const uint64_t offset :
       {uint64_t{0}, limits::kMiB - 1, kOpenedBytes - 1, kOpenedBytes, UINT64_MAX})
    for (const size_t length : {size_t{0}, size_t{2}, size_t{70'000}, SIZE_MAX})
      co_await scene.read(file, offset, length);
}

TEST_CASE("an open file is read at any offset while no metadata server runs") {
  OpenFileFixture().run(read_without_metadata);
}

// Reads an open file that became inline. The test supplies the bytes that a real leader would read.
Task<> read_after_recall(Env& env, Client& client, LocalCluster& cluster) {
  MemorySource first("first"), second("second");
  CHECK((co_await client.put("/f", first, {.in_blocks = true})).has_value());
  CHECK((co_await client.put("/g", second, {})).has_value());
  const auto file = co_await client.open("/f");
  const BlockId block = cluster.metadata.machine.locate("/f", {})->blocks.at(0).block;
  const metadata::Concatenate join{"/f", {"/g"}, {}, {{block, 0, 5, "first"}}};
  CHECK((co_await client.put_parts().session.execute(join)).has_value());
  cluster.world.after(0s, [&cluster] {
    for (int number = 1; number <= 6; ++number) cluster.chunk(number).crash();
  });
  co_await env.sleep(1s);
  const auto got = co_await file.value()->read(1, 100);
  CHECK_EQ(got ? std::string(got->text()) : got.error().message, "irst");
}

TEST_CASE("an open file is read on after a concatenation has made it inline") {
  LocalCluster cluster({.inline_bytes = 100});
  CHECK(cluster.run(
      [&](Env& env, Client& client) { return read_after_recall(env, client, cluster); }, 120s));
}

Task<> read_in_order(Env&, Client&, OpenFile& file, OpenFileFixture& scene) {
  for (uint64_t offset = 0; offset < kOpenedBytes; offset += 10'000)
    co_await scene.read(file, offset, 10'000);
}

Task<> read_anywhere_twice(Env&, Client&, OpenFile& file, OpenFileFixture& scene) {
  for (int round = 0; round < 3; ++round)
    for (uint64_t i = 0; i < 20; ++i) co_await scene.read(file, i * 7 % 20 * 100'000, 10'000);
}

TEST_CASE("a stream is fetched ahead, and leaves nothing behind") {
  OpenFileFixture scene;
  scene.run(read_in_order);
  CHECK_EQ(scene.counts.ahead_bytes, kOpenedBytes - 30'000);
  CHECK_EQ(scene.counts.cached_bytes, 0);
}

TEST_CASE("jumps are not fetched ahead, and are kept from their second read on, within the bound") {
  OpenFileFixture scene;
  uint64_t repeated = 0;
  SUBCASE("by a program's client") {}
  SUBCASE("by a gateway") {
    scene.cluster.client_options.cache_repeats = true;
    repeated = 200'000;
  }
  SUBCASE("in a cache that is too small") {
    scene.cluster.client_options.cache_repeats = true;
    scene.cluster.client_options.cache_bytes = 100'000;
  }
  scene.run(read_anywhere_twice);
  CHECK_EQ(scene.counts.ahead_bytes, 0);
  CHECK_EQ(scene.counts.repeated_bytes, repeated);
  CHECK_LE(scene.counts.cached_bytes, scene.cluster.client_options.cache_bytes);
}

Task<> read_one_cell_at_once(Env& env, Client&, OpenFile& file, OpenFileFixture& scene) {
  co_await nursery(env, [&](Nursery& children) {
    for (uint64_t i = 0; i < 100; ++i) children.spawn(scene.read(file, i * 150, 100));
    return children.join();
  });
}

TEST_CASE("short reads of one server share frames") {
  OpenFileFixture scene;
  scene.run(read_one_cell_at_once);
  CHECK_GT(scene.counts.shared_reads, 50);
}

TEST_CASE("readahead follows several streams of a file, and never goes beyond its window") {
  constexpr uint64_t kWindow = limits::kMiB;
  constexpr uint64_t kRead = 4096;
  Readahead readahead(kWindow);
  std::array<uint64_t, 2> fetched_to = {3 * kRead, limits::kGiB + 3 * kRead};
  for (uint64_t i = 0; i < 2000; ++i) {
    for (size_t stream = 0; stream < fetched_to.size(); ++stream) {
      const ec::ByteRange read{stream * limits::kGiB + i * kRead, kRead};
      const ec::ByteRange ahead = readahead.after(InodeId(7), read);
      if (i < 2) CHECK(ahead.empty());
      if (ahead.empty()) continue;
      CHECK_LE(ahead.end(), read.end() + kWindow);
      fetched_to[stream] = std::max(fetched_to[stream], ahead.end());
    }
  }
  CHECK_GT(fetched_to[0], 2000 * kRead);
  CHECK_GT(fetched_to[1], limits::kGiB + 2000 * kRead);
}

}  // namespace
}  // namespace dogfs::nodes::testing
