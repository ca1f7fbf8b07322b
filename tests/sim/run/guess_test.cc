// Speculative reads on a whole simulated cluster: what they save, and that a wrong guess never
// shows.
#include <chrono>
#include <functional>
#include <string>
#include <vector>

#include <fmt/ranges.h>

#include "core/base/limits.h"
#include "nodes/client/memory_stream.h"
#include "nodes/client/read/read_path.h"
#include "sim/check/content.h"
#include "sim/run/runner/drills/drill_fixture.h"
#include "sim/world/fabric.h"
#include "sim/world/host.h"

#include "tests/doctest.h"

namespace dogfs::sim {
namespace {

constexpr uint64_t kGuessedFileBytes = 256 * limits::kKiB;
constexpr uint64_t kGuessedRangeBytes = 1000;

// Every link takes a millisecond, and all shards are in memory.
void on_even_links(std::optional<uint64_t> lease_drift_percent,
                   const std::function<Task<>(OperatorClients, Cluster&)>& work) {
  ClusterShape shape;
  shape.lease_drift_percent = lease_drift_percent;
  const RunOptions options;
  DrillFixture fixture(1, shape, options);
  NetworkOptions network;
  network.latency_min = network.latency_max = 1ms;
  fixture.world().fabric().set_options(network);
  for (Host* host : fixture.cluster().chunk()) host->disk_model().set_cache_misses(0);
  fixture.cluster().start();
  fixture.world().run_for(5s);
  REQUIRE(fixture.perform(
      "reads", [&](OperatorClients clients) { return work(clients, fixture.cluster()); }));
}

Task<std::string> put_guessed(OperatorClients clients, std::string path, uint64_t seed) {
  std::string bytes(make_bytes(kGuessedFileBytes, seed).text());
  nodes::MemorySource source(bytes);
  CHECK(co_await clients.client.put(std::move(path), source, {}));
  co_return bytes;
}

Task<std::string> range_or_code(OperatorClients clients, std::string path, uint64_t offset) {
  nodes::MemorySink sink;
  const auto got = co_await clients.client.get(std::move(path), sink,
                                               {.offset = offset, .length = kGuessedRangeBytes});
  co_return got ? sink.bytes : sink.bytes + std::string(code_name(got.error().code));
}

// Measures the latency of the first read of a name, and of the next read.
Task<> time_two_ranges(OperatorClients clients, std::vector<int64_t>& milliseconds) {
  const std::string bytes = co_await put_guessed(clients, "/f", 1);
  co_await range_or_code(clients, "/f", 0);  // opens the shard's file
  CHECK(co_await clients.client.rename("/f", "/g"));
  for (const uint64_t offset : {2000, 4000}) {
    const Instant begun = clients.env.now();
    CHECK((co_await range_or_code(clients, "/g", offset) ==
           bytes.substr(offset, kGuessedRangeBytes)));
    milliseconds.push_back(
        std::chrono::round<std::chrono::milliseconds>(clients.env.now() - begun).count());
  }
}

TEST_CASE("a guess saves a range one round trip of three, and with a lease one of two") {
  std::vector<int64_t> milliseconds;
  const auto work = [&](OperatorClients clients, Cluster&) {
    return time_two_ranges(clients, milliseconds);
  };
  on_even_links(std::nullopt, work);
  on_even_links(10, work);
  CHECK_EQ(fmt::format("{}", fmt::join(milliseconds, " ")), "6 4 4 2");
}

Task<> read_behind_changes(OperatorClients clients, Cluster& /*cluster*/) {
  const auto& guesses = clients.client.read_path().cache.prefetch_counts();
  co_await put_guessed(clients, "/f", 1);
  co_await range_or_code(clients, "/f", 0);
  const std::string second = co_await put_guessed(clients, "/f", 2);
  CHECK((co_await range_or_code(clients, "/f", 2000) == second.substr(2000, kGuessedRangeBytes)));
  CHECK_EQ(guesses.fetched_bytes, kGuessedRangeBytes);

  // A name that has just changed is not read speculatively until it is seen to be stable.
  co_await range_or_code(clients, "/f", 4000);
  CHECK_EQ(guesses.fetched_bytes, kGuessedRangeBytes);
  CHECK(co_await clients.client.rename("/f", "/gone"));
  CHECK_EQ(co_await range_or_code(clients, "/f", 6000), code_name(Code::kNotFound));
  CHECK_EQ(guesses.fetched_bytes, 2 * kGuessedRangeBytes);
  CHECK_EQ(guesses.used_bytes, 0);
}

TEST_CASE("the bytes of a wrong guess are fetched, and never delivered") {
  on_even_links(std::nullopt, read_behind_changes);
}

Task<> read_in_outage(OperatorClients clients, Cluster& cluster) {
  co_await put_guessed(clients, "/f", 1);
  co_await range_or_code(clients, "/f", 0);
  for (Host* host : cluster.chunk()) host->disk_model().stall_until(kNever);
  const Instant begun = clients.env.now();
  CHECK_EQ(co_await range_or_code(clients, "/f", 2000), code_name(Code::kUnavailable));
  CHECK_EQ(clients.client.read_path().cache.prefetch_counts().fetched_bytes, kGuessedRangeBytes);
  CHECK_LE(to_ms(clients.env.now() - begun), to_ms(nodes::ClientOptions().read_limit + 1500ms));
}

TEST_CASE("a guess that fails does not double the time in which a get fails") {
  on_even_links(std::nullopt, read_in_outage);
}

}  // namespace
}  // namespace dogfs::sim
