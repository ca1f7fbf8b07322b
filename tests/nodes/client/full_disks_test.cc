// Tests appends and small files on nearly full chunk servers. Each failed attempt to start a block
// costs log entries, so clients must make few attempts.

#include "nodes/client/appender.h"

#include "tests/nodes/small_files.h"

#include "tests/doctest.h"

namespace dogfs::nodes::testing {
namespace {

constexpr uint64_t kBlock = 4 * limits::kMiB;

void leave_free(sim::Host& host, uint64_t bytes) {
  const Space space = host.disk_image().space();
  host.disk_image().set_capacity(space.total_bytes - space.free_bytes + bytes);
}

// Sets each chunk server's free bytes, in server order, and waits until they have reported them.
void fill_disks(LocalCluster& cluster, const std::vector<uint64_t>& free) {
  for (size_t i = 0; i < free.size(); ++i) {
    sim::Host& host = cluster.chunk(static_cast<int>(i + 1));
    leave_free(host, free[i]);
    host.crash();
  }
  cluster.boot_all();
  cluster.world.run_for(2s);
}

Task<Result<uint64_t>> append_once(Client& client, std::string path) {
  CO_TRY(appender, co_await client.open_append(std::move(path), {}));
  co_return co_await appender->append(Buffer::copy("record"));
}

TEST_CASE("an append that no server has room for says so soon, and costs few log entries") {
  LocalCluster cluster({.chunks = 4, .policy = "rep-3", .block_bytes = kBlock});
  fill_disks(cluster, std::vector<uint64_t>(4, kBlock / 2));
  const uint64_t before = cluster.metadata.index;
  const Instant begun = cluster.world.now();
  std::optional<Result<uint64_t>> appended;
  REQUIRE(cluster.run(
      [&](Env&, Client& client) -> Task<> { appended = co_await append_once(client, "/log"); }));
  REQUIRE_FALSE(appended->has_value());
  const Error& error = (*appended).error();
  CHECK_EQ(code_name(error.code), "no_space");
  CHECK_EQ(error.message,
           "no space to append: that takes 4 MiB free on a disk of one chunk server, and 1 MiB on "
           "2 more; remove files, or add disks or chunk servers");
  CHECK_LT(cluster.world.now() - begun, 2s);
  CHECK_LT(cluster.metadata.index - before, 30u);
}

// The second append's new block is placed before the leader notices that a server has crashed.
TEST_CASE("an append does not take a dead server for a full one") {
  for (int victim = 1; victim <= 3; ++victim) {
    CAPTURE(victim);
    LocalCluster cluster({.chunks = 3, .policy = "rs-2-1"});
    REQUIRE(cluster.run([&](Env&, Client& client) -> Task<> {
      REQUIRE((co_await append_once(client, "/log")).has_value());
      cluster.chunk(victim).crash();
      const auto appended = co_await append_once(client, "/log");
      CHECK_MESSAGE(appended.has_value(), appended.error().message);
    }));
  }
}

// An append looks at the servers' space once two of its blocks have taken nothing.
TEST_CASE("an append does not take a server that cannot tell its space for a full one") {
  LocalCluster cluster({.chunks = 3, .policy = "rep-3"});
  const NodeId silent = cluster.metadata.machine.cluster_map().nodes().rbegin()->first;
  REQUIRE(cluster.metadata.apply(metadata::SetNodeSpace{.node = silent}).has_value());
  for (int number = 1; number <= 3; ++number) {
    sim::Host& host = cluster.chunk(number);
    host.disk_model().set_rates({.write_error = 1'000'000});
    cluster.world.after(500ms, [&host] { host.disk_model().set_rates({}); });
  }
  REQUIRE(cluster.run([&](Env&, Client& client) -> Task<> {
    const auto appended = co_await append_once(client, "/log");
    CHECK_MESSAGE(appended.has_value(), appended.error().message);
  }));
}

TEST_CASE("a log that is open already stops at the reserve of its disks") {
  LocalCluster cluster({.chunks = 3, .policy = "rep-3", .block_bytes = kBlock});
  int appended = 0;
  REQUIRE(cluster.run([&](Env&, Client& client) -> Task<> {
    const auto log = co_await client.open_append("/log", {});
    REQUIRE(log.has_value());
    const Buffer record = Buffer::take(std::string(100'000, 'x'));
    while (appended < 20 && co_await (*log)->append(record)) {
      if (++appended > 1) continue;
      for (int i = 1; i <= 3; ++i) {
        sim::DiskImage& disk = cluster.chunk(i).disk_image();
        disk.add_foreign_bytes(disk.capacity() / 100 * 95);
      }
    }
  }));
  CHECK_EQ(appended, 2);
}

TEST_CASE("appends find the one server that has room, at the third block at the latest") {
  for (uint64_t seed = 1; seed <= 10; ++seed) {
    CAPTURE(seed);
    LocalCluster cluster({.seed = seed, .chunks = 6, .policy = "rep-3", .block_bytes = kBlock});
    std::vector<uint64_t> free(6, kBlock - limits::kMiB / 2);
    free[seed % 6] = 2 * kBlock;
    fill_disks(cluster, free);
    std::optional<Result<uint64_t>> appended;
    REQUIRE(cluster.run(
        [&](Env&, Client& client) -> Task<> { appended = co_await append_once(client, "/log"); }));
    CHECK_MESSAGE(appended->has_value(), (*appended).error().message);
    CHECK_LE(cluster.metadata.machine.locate("/log", {})->blocks.back().ordinal, 3u);
  }
}

TEST_CASE("an append that many blocks refused is stored when there is room again") {
  LocalCluster cluster({.chunks = 3, .policy = "rep-3", .block_bytes = kBlock});
  // The metadata server does not learn that the disks have filled up.
  for (int i = 1; i <= 3; ++i) leave_free(cluster.chunk(i), kBlock / 2);
  cluster.world.run_for(2s);
  const uint64_t before = cluster.metadata.index;
  std::optional<Result<uint64_t>> appended;
  cluster.start(
      [&](Env&, Client& client) -> Task<> { appended = co_await append_once(client, "/log"); });
  cluster.world.run_for(10s);
  CHECK_FALSE(appended.has_value());
  CHECK_LT(cluster.metadata.index - before, 100u);
  for (int i = 1; i <= 3; ++i) leave_free(cluster.chunk(i), 10 * kBlock);
  REQUIRE(cluster.finish(10s));
  CHECK_MESSAGE(appended->has_value(), (*appended).error().message);
}

TEST_CASE("small files that no pack has room for are uploaded, after few log entries") {
  LocalCluster cluster({.chunks = 4,
                        .policy = "rep-3",
                        .block_bytes = kBlock,
                        .inline_bytes = kInline,
                        .pack = true});
  fill_disks(cluster, std::vector<uint64_t>(4, kBlock / 2));
  const uint64_t before = cluster.metadata.index;
  Put put;
  REQUIRE(cluster.run([&](Env& env, Client& client) -> Task<> {
    return put_some(env, client, 1, 20, 2000, 100ms, put);
  }));
  CHECK_EQ(put.done.size(), 20u);
  // Log entries: four per upload, one for the session, and a dozen for the one attempt at a pack.
  CHECK_LT(cluster.metadata.index - before, 20 * 4 + 15u);
}

TEST_CASE("an append that too few servers live for asks now and then, not all the time") {
  LocalCluster cluster({.chunks = 3, .policy = "rep-3"});
  for (int i = 1; i <= 3; ++i) cluster.chunk(i).crash();
  cluster.world.run_for(3s);
  const uint64_t before = cluster.metadata.index;
  std::optional<Result<uint64_t>> appended;
  REQUIRE(cluster.run(
      [&](Env&, Client& client) -> Task<> { appended = co_await append_once(client, "/log"); }));
  CHECK((*appended).error().is(Code::kUnavailable));
  CHECK_LT(cluster.metadata.index - before, 30u);
}

}  // namespace
}  // namespace dogfs::nodes::testing
