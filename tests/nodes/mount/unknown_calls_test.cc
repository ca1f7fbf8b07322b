// The promises of a mount that does not see, or does not look at, its callers' system calls.
#include <cerrno>
#include <functional>
#include <string>

#include "nodes/client/client.h"
#include "sim/run/workloads/mounts/kernel.h"

#include "tests/nodes/local_cluster.h"

#include "tests/doctest.h"

namespace dogfs::nodes::testing {
namespace {

using sim::posix::Kernel;
using sim::posix::KernelTraits;

constexpr sim::posix::OpenRequest kOpensToAppend{1, {.writes = true, .appends = true}, true};

void run_beside_rival(const KernelTraits& traits,
                      const std::function<Task<>(Env&, Kernel&, Kernel&)>& work) {
  LocalCluster cluster({.chunks = 1, .policy = "rep-1"});
  REQUIRE(cluster.run([&](Env& env, Client& client) -> Task<> {
    const mount::MountOptions options{.memory_bytes = 4 << 20, .leases = false};
    Kernel own(env, client, options, traits);
    Kernel rival(env, client, options);
    const auto mount_rival = [&]() -> Task<> {
      CHECK(co_await rival.serve([&] { return work(env, own, rival); }));
    };
    CHECK(co_await own.serve(mount_rival));
  }));
}

TEST_CASE("a late writev of many buffers stays whole when the commit timer fires within it") {
  KernelTraits traits;
  bool crashes = false;
  Duration stall = 10ms;
  SUBCASE("the descriptor has earned a look at the call") { stall = 400ms; }
  SUBCASE("the call is hidden") { traits.hides_calls = true; }
  SUBCASE("the worker has crashed since the open") { crashes = true; }
  run_beside_rival(traits, [&](Env& env, Kernel& own, Kernel& rival) -> Task<> {
    const auto log = (co_await own.open(own.root(), "log", kOpensToAppend)).value();
    const auto same = (co_await rival.open(rival.root(), "log", kOpensToAppend)).value();
    if (crashes) co_await own.restart_worker();
    const Instant begun = env.now();
    for (int line = 0; line < 100; ++line) {
      CHECK(co_await own.write(log, 0, Buffer::take(std::string(300, '.'))));
      co_await env.sleep(3ms);
    }
    const auto append_elsewhere = [&]() -> sim::posix::SystemCall<> {
      co_await env.sleep(stall);
      CHECK(co_await rival.write(same, 0, Buffer::copy("rival")));
      co_return co_await rival.close(same);
    };
    co_await env.sleep_until(begun + mount::MountOptions().commit_after - 1ms);
    const std::string record(500, 'v');
    CHECK(co_await own.write(log, 0, Buffer::copy(record), {1, false, append_elsewhere}));
    CHECK(co_await own.close(log));
    const auto reader = (co_await own.open(own.root(), "log", {1, {.reads = true}})).value();
    CHECK((co_await own.read(reader, 0, 1 << 16)).value().contains(record));
    CHECK(co_await own.close(reader));
  });
}

TEST_CASE("a thread loses a rename to the name that it has just failed to open") {
  KernelTraits traits;
  SUBCASE("its calls are visible") {}
  SUBCASE("its calls are hidden") { traits.hides_calls = true; }
  run_beside_rival(traits, [&](Env&, Kernel& own, Kernel& rival) -> Task<> {
    const auto file = (co_await own.make(own.root(), "taken", {.mode = 0644})).value();
    CHECK(co_await own.link(file, own.root(), "job"));
    CHECK(co_await rival.remove(rival.root(), "taken", false));
    const auto opened = co_await own.open(own.root(), "taken", {1, {.reads = true}});
    CHECK_EQ(opened ? 0 : opened.error(), ENOENT);
    CHECK(co_await rival.rename_path(rival.root(), "job", "taken", 1));
    CHECK(own.has_cached(own.root(), "job"));
    const auto renamed = co_await own.rename_path(own.root(), "job", "taken", 1);
    CHECK_EQ(renamed ? 0 : renamed.error(), ENOENT);
  });
}

TEST_CASE("a hidden caller loses the rename that another mount has won") {
  bool crashes = false;
  SUBCASE("the file has a hard link") {}
  SUBCASE("the worker has crashed, too") { crashes = true; }
  run_beside_rival({.hides_calls = true}, [&](Env&, Kernel& own, Kernel& rival) -> Task<> {
    const auto job = (co_await own.make(own.root(), "job", {.mode = 0644})).value();
    CHECK(co_await own.link(job, own.root(), "copy"));
    CHECK(co_await rival.rename_path(rival.root(), "job", "taken", 1));
    if (crashes) co_await own.restart_worker();
    CHECK(own.has_cached(own.root(), "job"));
    const auto renamed = co_await own.rename_path(own.root(), "job", "taken", 1);
    CHECK_EQ(renamed ? 0 : renamed.error(), ENOENT);
  });
}

TEST_CASE("a hidden caller's rename does not pass for the retry of its last call") {
  run_beside_rival({.hides_calls = true}, [&](Env&, Kernel& own, Kernel& rival) -> Task<> {
    CHECK(co_await own.make_directory(own.root(), "old", 1));
    CHECK(co_await own.make(own.root(), "job", {.mode = 0644}));
    CHECK(co_await rival.rename_path(rival.root(), "old", "new", 1));
    CHECK(co_await rival.rename_path(rival.root(), "job", "taken", 1));
    CHECK(co_await own.look_up(own.root(), "new", 1));
    CHECK(own.has_cached(own.root(), "job"));
    const auto renamed = co_await own.rename_path(own.root(), "job", "taken", 1);
    CHECK_EQ(renamed ? 0 : renamed.error(), ENOENT);
  });
}

}  // namespace
}  // namespace dogfs::nodes::testing
