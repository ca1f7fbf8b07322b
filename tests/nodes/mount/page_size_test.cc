// A mount on a kernel whose pages are larger than 4 KiB, as on some arm64 machines.
#include <cstdint>
#include <string>

#include "core/env/nursery.h"
#include "nodes/client/appender.h"
#include "nodes/client/client.h"
#include "nodes/client/memory_stream.h"
#include "sim/run/workloads/mounts/kernel.h"

#include "tests/nodes/local_cluster.h"

#include "tests/doctest.h"

namespace dogfs::nodes::testing {
namespace {

Task<> boot_after_a_minute(Env& env, LocalCluster& cluster) {
  co_await env.sleep(60s);
  cluster.boot_all();
}

// Reads 16 KiB, of which the end is in an open block that is out of reach for a minute.
bool waits_for_open_block(uint32_t page_bytes) {
  LocalCluster cluster({.chunks = 3, .policy = "rep-3"});
  const std::string sealed = pattern(10'000, 1);
  REQUIRE(cluster.run([&](Env&, Client& client) -> Task<> {
    MemorySource source(sealed);
    CHECK(co_await client.put("/log", source, {}));
    const auto appender = (co_await client.open_append("/log", {})).value();
    CHECK(co_await appender->append(Buffer::copy("record")));
  }));
  const auto location = cluster.metadata.machine.locate("/log", {.offset = UINT64_MAX});
  const std::string survivor = location->blocks.back().shards.back().name;  // not the primary
  for (const int number : {1, 2, 3})
    if (cluster.chunk(number).name() != survivor) cluster.chunk(number).power_off();
  cluster.world.run_for(2s);
  for (const metadata::LocatedShard& replica : location->blocks.back().shards)
    if (replica.name != survivor)
      CHECK(cluster.metadata.apply(
          metadata::SetNodeState{replica.node, placement::NodeState::kDead, {}}));

  bool has_waited = false;
  const auto mount_and_read = [&](Env& env, Client& client) -> Task<> {
    sim::posix::Kernel kernel(env, client, {.timeout = 300s, .page_bytes = page_bytes});
    CHECK(co_await kernel.serve([&]() -> Task<> {
      auto log = (co_await kernel.open(kernel.root(), "log", {1, {.reads = true}})).value();
      log.opened.direct = true;  // the read reaches the mount as one request
      Nursery children(env);
      children.spawn(boot_after_a_minute(env, cluster));
      const Instant began = env.now();
      // Linux would cut the bytes at the length from the outage, so this read fails in any case.
      CHECK_FALSE((co_await kernel.read(log, 0, 16 * limits::kKiB)).has_value());
      has_waited = env.now() - began >= 60s;
      co_await children.join();
      co_await env.sleep(3s);
      log.opened.direct = false;
      CHECK((co_await kernel.read(log, 0, 16 * limits::kKiB) == sealed + "record"));
      CHECK(co_await kernel.close(log));
    }));
  };
  REQUIRE(cluster.run(mount_and_read, 600s));
  return has_waited;
}

TEST_CASE("the read of one large page waits for an open block, and readahead does not") {
  CHECK(waits_for_open_block(16 * limits::kKiB));
  CHECK_FALSE(waits_for_open_block(4 * limits::kKiB));
}

}  // namespace
}  // namespace dogfs::nodes::testing
