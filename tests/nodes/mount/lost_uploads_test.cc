// A mount whose uploads the cluster refuses to commit.
#include <cerrno>
#include <functional>
#include <string>
#include <utility>
#include <variant>

#include "core/namespace/store/tables.h"
#include "nodes/client/client.h"
#include "nodes/client/memory_stream.h"
#include "sim/run/workloads/mounts/kernel.h"

#include "tests/nodes/local_cluster.h"

#include "tests/doctest.h"

namespace dogfs::nodes::testing {
namespace {

sim::posix::SystemCall<> append_and_fsync(sim::posix::Kernel& kernel, std::string bytes) {
  CO_TRY(file,
         co_await kernel.open(kernel.root(), "file", {1, {.writes = true, .appends = true}, true}));
  CO_TRY_VOID(co_await kernel.write(file, 0, Buffer::take(std::move(bytes))));
  co_return co_await kernel.sync(file);
}

// `before_commit` sees each request that commits an upload, before the state machine does.
int errno_of_mounted_upload(LocalCluster& cluster, const mount::MountOptions& options,
                            const std::function<void(metadata::WriteInode&)>& before_commit) {
  cluster.metadata.falsify = [before_commit](metadata::Operation& operation) {
    auto* write = std::get_if<metadata::WriteInode>(&operation);
    if (write != nullptr && write->bytes && write->bytes->upload) before_commit(*write);
  };
  mount::tune_client(options, cluster.client_options);
  const std::string bytes = pattern(limits::kPackedBytesMax + 1, 1);
  mount::ErrnoResult<> synced;
  REQUIRE(cluster.run([&](Env& env, Client& client) -> Task<> {
    sim::posix::Kernel kernel(env, client, options);
    const auto work = [&]() -> Task<> { synced = co_await append_and_fsync(kernel, bytes); };
    CHECK(co_await kernel.serve(work));
    MemorySink stored;
    CHECK(co_await client.get("/file", stored, {}));
    CHECK((stored.bytes == (synced ? bytes : "")));
  }));
  return synced ? 0 : synced.error();
}

TEST_CASE("a mount stores its bytes however often its session ends before their commit") {
  constexpr int kExpiries = 8;
  for (const bool hard : {true, false}) {
    CAPTURE(hard);
    LocalCluster cluster({.chunks = 1, .policy = "rep-1"});
    int expiries = 0;
    const auto expire_owner = [&](const metadata::WriteInode& write) {
      const metadata::Tables& tables = cluster.metadata.machine.tables();
      const ClientId owner = tables.local().leases().uploads().at(*write.bytes->upload).client;
      const auto session = tables.local().leases().session(owner);
      if (!session || expiries == kExpiries) return;
      CHECK(cluster.metadata.apply(metadata::ExpireSession{owner, session->epoch}));
      ++expiries;
    };
    CHECK_EQ(errno_of_mounted_upload(cluster, {.hard = hard}, expire_owner), 0);
    CHECK_EQ(expiries, kExpiries);
  }
}

TEST_CASE("a hard mount reports a lasting refusal of a write whose upload it still holds") {
  LocalCluster cluster({.chunks = 1, .policy = "rep-1"});
  const auto spoil = [](metadata::WriteInode& write) { write.bytes->upload = write.inode.file; };
  CHECK_EQ(errno_of_mounted_upload(cluster, {.hard = true}, spoil), EIO);
}

}  // namespace
}  // namespace dogfs::nodes::testing
