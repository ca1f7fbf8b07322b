// The promises of a mount that does not see, or does not look at, its callers' system calls.
#include <cerrno>
#include <functional>
#include <string>

#include "nodes/client/client.h"
#include "sim/mutants/mutation.h"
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

TEST_CASE("a directory that reuses its name is renamed by one mount only") {
  KernelTraits traits;
  SUBCASE("the calls are visible") {}
  SUBCASE("the calls are hidden") { traits.hides_calls = true; }
  SUBCASE("the threads are hidden") { traits.hides_threads = true; }
  SUBCASE("the kernel is old, too") {
    traits = {.maps_direct_files = false, .hides_threads = true};
  }
  run_beside_rival(traits, [&](Env&, Kernel& own, Kernel& rival) -> Task<> {
    CHECK(co_await rival.make_directory(rival.root(), "doing", 1));
    for (const std::string taken : {"taken", "taken", "taken", "doing/job", "doing/job"}) {
      CHECK(co_await rival.make_directory(rival.root(), "job", 1));
      CHECK(co_await own.list(own.root()));
      CHECK(co_await rival.rename_path(rival.root(), "job", taken, 1));
      const auto renamed = co_await own.rename_path(own.root(), "job", taken, 1);
      CHECK_EQ(renamed ? 0 : renamed.error(), ENOENT);
      CHECK(co_await own.look_up(own.root(), taken, 1));
      CHECK(co_await rival.remove_path(rival.root(), taken, true, 1));
    }
  });
}

TEST_CASE("a hidden caller loses a rename in the directory at which its last retry has ended") {
  run_beside_rival({.hides_calls = true}, [&](Env&, Kernel& own, Kernel& rival) -> Task<> {
    CHECK(co_await own.make_directory(own.root(), "old", 1));
    CHECK(co_await rival.rename_path(rival.root(), "old", "new", 1));
    const auto spool = (co_await own.look_up(own.root(), "new", 1)).value();
    CHECK(co_await own.make(spool, "job", {.mode = 0644}));
    CHECK(co_await rival.rename_path(rival.root(), "new/job", "new/taken", 1));
    const auto renamed = co_await own.rename_path(spool, "job", "taken", 1);
    CHECK_EQ(renamed ? 0 : renamed.error(), ENOENT);
  });
}

TEST_CASE("a path from a removed directory is missing, also after the kernel has dropped a name") {
  KernelTraits traits;
  SUBCASE("the call is seen") {}
  SUBCASE("the call is hidden") { traits.hides_calls = true; }
  SUBCASE("the thread is hidden") { traits.hides_threads = true; }
  run_beside_rival(traits, [&](Env& env, Kernel& own, Kernel& rival) -> Task<> {
    CHECK(co_await own.make_directory(own.root(), "tree", 1));
    const auto tree = (co_await own.look_up(own.root(), "tree", 1)).value();
    const auto same = (co_await rival.look_up(rival.root(), "tree", 1)).value();
    CHECK(co_await rival.make(same, "file", {.mode = 0644}));
    // The model of the kernel does not see this answer, so only the mount believes in the name.
    CHECK(co_await own.file_system().look_up(tree->number, "file", {.thread = 2}));
    CHECK(co_await rival.remove_path(rival.root(), "tree/file", false, 1));
    CHECK(co_await rival.remove_path(rival.root(), "tree", true, 1));
    co_await env.sleep(3 * mount::MountOptions().cache_for);
    const auto opened = co_await own.open(tree, "file", {1, {.reads = true}});
    CHECK_EQ(opened ? 0 : opened.error(), ENOENT);
  });
}

// Whether a thread that has lost a rename into a directory follows that directory's replacement.
bool follows_replaced_directory() {
  bool follows = false;
  run_beside_rival({}, [&](Env&, Kernel& own, Kernel& rival) -> Task<> {
    CHECK(co_await own.make_directory(own.root(), "done", 1));
    CHECK(co_await own.make(own.root(), "job", {.mode = 0644}));
    CHECK(co_await rival.rename_path(rival.root(), "job", "done/job", 1));
    CHECK_FALSE(co_await own.rename_path(own.root(), "job", "done/job", 1));
    CHECK_FALSE(co_await own.look_up(own.root(), "other", 1));
    CHECK(co_await own.look_up(own.root(), "done/job", 1));
    CHECK(co_await rival.remove_path(rival.root(), "done/job", false, 1));
    CHECK(co_await rival.remove_path(rival.root(), "done", true, 1));
    CHECK(co_await rival.make_directory(rival.root(), "done", 1));
    follows = (co_await own.make_directory(own.root(), "done/new", 1)).has_value();
  });
  return follows;
}

TEST_CASE("a call gets its retry although the thread's last retry began in the same directory") {
  CHECK(follows_replaced_directory());
#ifdef DOGFS_MUTANTS
  mutation::plant("M9217");
  CHECK_FALSE(follows_replaced_directory());
  mutation::plant("");
#endif
}

// The requests of two threads, in the order of Linux: a revalidation needs no lock.
TEST_CASE("a rename loses although another thread has found its source missing meanwhile") {
  run_beside_rival({}, [&](Env&, Kernel& own, Kernel& rival) -> Task<> {
    CHECK(co_await rival.make(rival.root(), "job", {.mode = 0644}));
    mount::FileSystem& files = own.file_system();
    CHECK(co_await files.look_up(mount::kRootNode, "job", {}));
    CHECK(co_await rival.rename_path(rival.root(), "job", "taken", 1));
    CHECK_FALSE(co_await files.look_up(mount::kRootNode, "job", {}));
    const auto target = co_await files.look_up(mount::kRootNode, "taken", {});
    CHECK_EQ(target ? 0 : target.error(), ESTALE);
  });
}

}  // namespace
}  // namespace dogfs::nodes::testing
