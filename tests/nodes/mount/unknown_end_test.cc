// A mount reads a file whose open append block is out of reach for a while.
#include <cerrno>
#include <string>

#include "nodes/client/appender.h"
#include "nodes/client/client.h"
#include "sim/mutants/mutation.h"
#include "sim/run/workloads/mounts/kernel.h"

#include "tests/nodes/local_cluster.h"

#include "tests/doctest.h"

namespace dogfs::nodes::testing {
namespace {

constexpr size_t kAppendedBytes = 5000;

void kill_chunk_servers(LocalCluster* cluster) {
  for (int number = 1; number <= 3; ++number) {
    sim::Host& host = cluster->chunk(number);
    host.crash();
    const NodeId node = cluster->metadata.machine.cluster_map().find(host.name())->id;
    CHECK(cluster->metadata.apply(metadata::SetNodeState{node, placement::NodeState::kDead, {}}));
  }
}

// Returns whether the read after the outage was short.
sim::posix::SystemCall<bool> read_around_outage(Env* env, LocalCluster* cluster,
                                                sim::posix::Kernel* kernel, Appender* appender) {
  const std::string bytes = pattern(2 * kAppendedBytes, 1);
  CHECK(co_await appender->append(Buffer::take(bytes.substr(0, kAppendedBytes))));
  CO_TRY(file, co_await kernel->open(kernel->root(), "log", {1, {.reads = true}}));
  CHECK(co_await appender->append(Buffer::take(bytes.substr(kAppendedBytes))));

  kill_chunk_servers(cluster);
  co_await env->sleep(2s);
  CO_TRY(shown, co_await kernel->stat(file.node));
  CHECK_EQ(shown.length, kAppendedBytes + 1);
  cluster->boot_all();
  co_await env->sleep(3s);

  // Like a read(2) whose getattr was answered in the outage, sendfile(2) relies on that length.
  const auto sent = co_await kernel->send_file(file, 0, bytes.size());
  CHECK((sent ? bytes.starts_with(*sent) : sent.error() == EIO));
  CO_TRY(later, co_await kernel->read(file, 0, bytes.size()));
  CHECK((later == bytes));
  co_return sent.has_value() && *sent != bytes;
}

bool outage_cuts_read_short() {
  LocalCluster cluster({.chunks = 3, .policy = "rep-3"});
  const mount::MountOptions options;
  mount::tune_client(options, cluster.client_options);
  mount::ErrnoResult<bool> is_short = std::unexpected(EIO);
  REQUIRE(cluster.run([&](Env& env, Client& client) -> Task<> {
    const auto appender = co_await client.open_append("/log", {});
    REQUIRE(appender);
    sim::posix::Kernel kernel(env, client, options);
    const auto work = [&]() -> Task<> {
      is_short = co_await read_around_outage(&env, &cluster, &kernel, appender->get());
    };
    CHECK(co_await kernel.serve(work));
  }));
  REQUIRE(is_short.has_value());
  return *is_short;
}

TEST_CASE("a read is not cut short when the end of a file comes within reach again") {
  CHECK_FALSE(outage_cuts_read_short());
}

#ifdef DOGFS_MUTANTS
TEST_CASE("a read after an outage finds its mutant") {
  mutation::plant("M9205");
  CHECK(outage_cuts_read_short());
  mutation::plant("");
}
#endif

}  // namespace
}  // namespace dogfs::nodes::testing
