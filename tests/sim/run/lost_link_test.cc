// Tests a user's mount that knows a file only from a listing, and so has no ticket for it.
#include <functional>
#include <string>

#include "sim/run/runner/drills/drill_fixture.h"
#include "sim/run/workloads/appends/append_load.h"
#include "sim/run/workloads/mounts/kernel.h"
#include "sim/world/host.h"

#include "tests/doctest.h"

namespace dogfs::sim::posix {
namespace {

Task<> make_linkable_file(Kernel& kernel) {
  const auto directory =
      co_await kernel.make(kernel.root(), "d", {.is_directory = true, .mode = 0777});
  CHECK(co_await kernel.make(directory.value(), "a", {.mode = 0666}));
}

SystemCall<uint32_t> count_links_after_unlink(Kernel& kernel) {
  CO_TRY(directory, co_await kernel.look_up(kernel.root(), "d"));
  CO_TRY_VOID(co_await kernel.list(directory));
  CO_TRY(file, co_await kernel.look_up(directory, "a"));
  CO_TRY_VOID(co_await kernel.link(file, directory, "b"));
  CO_TRY_VOID(co_await kernel.remove(directory, "b", false));
  CO_TRY_VOID(co_await kernel.link(file, directory, "c"));
  CO_TRY(stat, co_await kernel.stat(file));
  co_return stat.links;
}

Task<> link_twice(Kernel& kernel, std::string& outcome) {
  const auto links = co_await count_links_after_unlink(kernel);
  outcome = links ? fmt::format("{} links", *links) : fmt::format("errno {}", links.error());
}

Task<> on_link_mount(OperatorClients clients, std::function<Task<>(Kernel&)> work) {
  Kernel kernel(clients.env, clients.client,
                {.path = std::string(AppendLoad::kDirectory), .trash = false});
  CHECK(co_await kernel.serve([&] { return work(kernel); }));
}

Task<> prepare_linkable_file(OperatorClients clients) {
  CHECK(co_await clients.client.make_directory(std::string(AppendLoad::kDirectory), false, {}));
  co_await on_link_mount(clients, make_linkable_file);
}

TEST_CASE("a user's mount reaches a file by an older name when its newest name is removed") {
  const RunOptions options;
  DrillFixture fixture(
      1, {.chunk = 1, .policy = "rep-1", .security = Security::kRequired, .users = true}, options);
  Cluster& cluster = fixture.cluster();
  cluster.start();
  fixture.world().run_for(5s);
  REQUIRE(fixture.perform("makes the file", prepare_linkable_file));

  std::string outcome;
  Host& user = cluster.add_user();
  user.set_main([&](Env& env) {
    return run_as_operator(env, cluster.client_options(), [&](OperatorClients clients) {
      return on_link_mount(clients, [&](Kernel& kernel) { return link_twice(kernel, outcome); });
    });
  });
  user.boot();
  fixture.world().run_for(10s);
  CHECK_EQ(outcome, "2 links");
}

}  // namespace
}  // namespace dogfs::sim::posix
