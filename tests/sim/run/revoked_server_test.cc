// Tests a user's read while one chunk server is unaware of its revocation, and the others are slow.
#include <string>

#include "core/env/nursery.h"
#include "nodes/client/memory_stream.h"
#include "nodes/client/security_admin.h"
#include "sim/run/runner/drills/drill_fixture.h"
#include "sim/run/workloads/appends/append_load.h"
#include "sim/run/workloads/mounts/kernel.h"
#include "sim/world/fabric.h"
#include "sim/world/host.h"
#include "sim/world/process.h"

#include "tests/doctest.h"

namespace dogfs::sim::posix {
namespace {

constexpr size_t kInPlaceBytes = 8 << 10;

SystemCall<> write_around_a_hole(Kernel& kernel) {
  const OpenRequest request{.process = 1, .mode = {.reads = true, .writes = true}, .creates = true};
  CO_TRY(file, co_await kernel.open(kernel.root(), "file", request));
  for (const size_t offset : {size_t{0}, 2 * kInPlaceBytes}) {
    CO_TRY_VOID(co_await kernel.write(file, offset, Buffer::take(std::string(kInPlaceBytes, 'x'))));
    CO_TRY_VOID(co_await kernel.sync(file));
  }
  co_return co_await kernel.flush(file);
}

Task<> expect_written(Kernel& kernel) { CHECK(co_await write_around_a_hole(kernel)); }

Task<> store_file_in_pieces(OperatorClients clients) {
  const std::string directory(AppendLoad::kDirectory);
  CHECK(co_await clients.client.make_directory(directory, false, {}));
  Kernel kernel(clients.env, clients.client, {.path = directory, .trash = false});
  CHECK(co_await kernel.serve([&] { return expect_written(kernel); }));
}

Task<> expect_revoked(nodes::SecurityAdmin& admin) {
  CHECK(co_await admin.revoke("chunk-1", {.force = true}));
}

Task<> revoke_first_server(OperatorClients clients, const Cluster& cluster) {
  nodes::SecurityAdmin admin(clients.env, {.servers = cluster.metadata_addresses()},
                             cluster.client_options().cluster, 5s);
  co_await nursery(clients.env, [&](Nursery& children) {
    children.spawn(admin.run());
    return expect_revoked(admin);
  });
}

Task<> get_file_in_pieces(OperatorClients clients, std::string& outcome) {
  nodes::MemorySink sink;
  const auto got =
      co_await clients.client.get(std::string(AppendLoad::kDirectory) + "/file", sink, {});
  outcome = got ? sink.bytes : got.error().message;
}

TEST_CASE("a revoked chunk server does not deny a user a file that was written in place") {
  const RunOptions options;
  DrillFixture fixture(1,
                       {.chunk = 3,
                        .policy = "rep-3",
                        .inline_bytes = 0,
                        .security = Security::kRequired,
                        .users = true},
                       options);
  Cluster& cluster = fixture.cluster();
  cluster.start();
  fixture.world().run_for(5s);
  REQUIRE(fixture.perform("writes", store_file_in_pieces));
  for (const Host* server : cluster.metadata())
    fixture.world().fabric().block(*server, *cluster.chunk().front());
  REQUIRE(fixture.perform(
      "revokes", [&](OperatorClients clients) { return revoke_first_server(clients, cluster); }));

  std::string outcome;
  Host& user = cluster.add_user();
  user.set_main([&](Env& env) {
    return run_as_operator(env, cluster.client_options(), [&](OperatorClients clients) {
      return get_file_in_pieces(clients, outcome);
    });
  });
  for (const size_t late : {1, 2}) cluster.chunk()[late]->process()->pause();
  user.boot();
  fixture.world().run_for(2s);
  for (const size_t late : {1, 2}) cluster.chunk()[late]->process()->resume();
  fixture.world().run_for(5s);
  const std::string part(kInPlaceBytes, 'x');
  CHECK_MESSAGE((outcome == part + std::string(kInPlaceBytes, 0) + part), outcome.substr(0, 200));
}

}  // namespace
}  // namespace dogfs::sim::posix
