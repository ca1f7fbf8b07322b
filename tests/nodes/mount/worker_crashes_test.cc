// What the next worker of a mount makes of the requests and the writes of a crashed worker.
#include <cerrno>
#include <cstdint>
#include <functional>
#include <string>
#include <tuple>
#include <variant>

#include "core/namespace/store/tables.h"
#include "nodes/client/client.h"
#include "nodes/client/memory_stream.h"
#include "sim/mutants/mutation.h"
#include "sim/run/workloads/mounts/kernel.h"

#include "tests/nodes/local_cluster.h"

#include "tests/doctest.h"

namespace dogfs::nodes::testing {
namespace {

using WorkOnCrashingMount = std::function<Task<>(sim::posix::Kernel&, sim::posix::Descriptor)>;

// Returns the bytes that the cluster has in the end.
std::string appended_by_crashing_mount(LocalCluster& cluster, const WorkOnCrashingMount& work) {
  MemorySink stored;
  REQUIRE(cluster.run([&](Env& env, Client& client) -> Task<> {
    sim::posix::Kernel kernel(env, client, {.memory_bytes = 4 << 20, .leases = false},
                              {.own_client = cluster.client_options});
    const auto use_file = [&]() -> Task<> {
      const auto file =
          co_await kernel.open(kernel.root(), "file", {1, {.writes = true, .appends = true}, true});
      co_await work(kernel, file.value());
      CHECK(co_await kernel.close(*file));
    };
    CHECK(co_await kernel.serve(use_file));
    CHECK(co_await client.get("/file", stored, {}));
  }));
  return stored.bytes;
}

TEST_CASE("appends survive repeated crashes, and the journal's pages are used again") {
  LocalCluster cluster({.chunks = 1, .policy = "rep-1"});
  std::string accepted;
  const auto work = [&](sim::posix::Kernel& kernel, sim::posix::Descriptor file) -> Task<> {
    for (uint64_t round = 0; round < 60; ++round) {
      const std::string bytes = pattern(100'000 + round, round);
      CHECK(co_await kernel.write(file, 0, Buffer::copy(bytes)));
      accepted += bytes;
      for (uint64_t crashes = round % 7; crashes > 4; --crashes) co_await kernel.restart_worker();
    }
  };
  const std::string stored = appended_by_crashing_mount(cluster, work);
  CHECK((stored == accepted));
}

TEST_CASE("a lock just after a crash shows a removal, although the kernel has cached the name") {
  LocalCluster cluster({.chunks = 1, .policy = "rep-1"});
  REQUIRE(cluster.run([&](Env& env, Client& client) -> Task<> {
    sim::posix::Kernel kernel(env, client, {.memory_bytes = 4 << 20, .leases = false},
                              {.own_client = cluster.client_options});
    const auto look_up_under_lock = [&]() -> Task<> {
      CHECK(co_await client.make_directory("/removed", false, {}));
      CHECK(co_await kernel.look_up(kernel.root(), "removed", 1));
      co_await kernel.restart_worker();
      CHECK(co_await client.remove("/removed", true, true));
      const auto file = co_await kernel.open(kernel.root(), "lock", {1, {.reads = true}, true});
      CHECK(co_await kernel.lock(file.value(), {.type = metadata::LockType::kShared}, 0s));
      CHECK_FALSE(co_await kernel.look_up(kernel.root(), "removed", 1));
      CHECK(co_await kernel.close(*file));
    };
    CHECK(co_await kernel.serve(look_up_under_lock));
  }));
}

TEST_CASE("after a crash and a listing, a file does not open by a name that it has lost") {
  for (const bool hides_threads : {false, true}) {
    CAPTURE(hides_threads);
    LocalCluster cluster({.chunks = 1, .policy = "rep-1"});
    REQUIRE(cluster.run([&](Env& env, Client& client) -> Task<> {
      sim::posix::Kernel kernel(env, client, {.memory_bytes = 4 << 20, .leases = false},
                                {.hides_threads = hides_threads,
                                 .recalls_inodes = false,
                                 .own_client = cluster.client_options});
      const auto open_by_old_name = [&]() -> Task<> {
        const auto made = co_await kernel.open(kernel.root(), "old", {1, {.reads = true}, true});
        CHECK(co_await kernel.close(made.value()));
        co_await kernel.await_releases();
        co_await kernel.restart_worker();
        if (hides_threads) CHECK(co_await kernel.list(kernel.root()));
        CHECK(co_await client.rename("/old", "/new"));
        CHECK(co_await kernel.list(kernel.root()));
        const auto opened = co_await kernel.open(kernel.root(), "old", {1, {.reads = true}});
        CHECK((!opened && opened.error() == ENOENT));
      };
      CHECK(co_await kernel.serve(open_by_old_name));
    }));
  }
}

// What becomes of the request that a worker is sending when it crashes.
struct CutCommit {
  bool appends = false;
  bool arrives_late = false;  // after the next worker has taken over
  bool has_rival = false;     // another mount writes "new" meanwhile
  bool loses_session = false;
};

// Withholds the answer to the first operation that `matches`, and perhaps the operation itself.
struct CutRequest {
  CutRequest(MetadataModel& of_cluster, bool withholds,
             const std::function<bool(const metadata::Operation&)>& matches)
      : model(of_cluster) {
    model.falsify = [=, this](metadata::Operation& operation) {
      if (command.client || !matches(operation)) return;
      const auto& rows = model.machine.tables().local();
      const auto& [client, session] = *rows.leases().sessions().rbegin();
      command = {.client = client, .request = session.acknowledged_below, .operation = operation};
      while (rows.result(client, command.request)) command.request = command.request.next();
      model.replies_to_lose = 1;
      // A session refuses this operation without a trace.
      if (withholds) operation = metadata::RegisterClient{};
    };
  }
  void deliver() { std::ignore = model.machine.apply(LogIndex(++model.index), command); }
  void expire_session() {
    const Epoch epoch = model.machine.tables().local().leases().session(command.client)->epoch;
    CHECK(model.machine.apply(LogIndex(++model.index),
                              {.operation = metadata::ExpireSession{command.client, epoch}}));
  }

  MetadataModel& model;
  metadata::Command command;
};

Task<> write_as_rival(Env& env, Client& client, bool appends) {
  sim::posix::Kernel rival(env, client, {.memory_bytes = 4 << 20, .leases = false});
  CHECK(co_await rival.serve([&]() -> Task<> {
    const auto file =
        co_await rival.open(rival.root(), "file", {1, {.writes = true, .appends = appends}});
    CHECK(co_await rival.write(file.value(), 0, Buffer::copy("new")));
    CHECK(co_await rival.close(*file));
  }));
}

// Returns the file's bytes in the end, and " EIO" if the writer's fsync has failed.
std::string stored_after(CutCommit cut) {
  LocalCluster cluster({.chunks = 1, .policy = "rep-1"});
  cluster.metadata.tells_time = true;
  CutRequest request(cluster.metadata, cut.arrives_late, [](const metadata::Operation& operation) {
    const auto* write = std::get_if<metadata::WriteInode>(&operation);
    return write != nullptr && write->bytes;
  });
  MemorySink stored;
  bool has_failed = false;
  REQUIRE(cluster.run([&](Env& env, Client& client) -> Task<> {
    sim::posix::Kernel kernel(env, client, {.memory_bytes = 4 << 20, .leases = false},
                              {.own_client = cluster.client_options});
    const auto meanwhile = [&]() -> Task<> {
      if (cut.has_rival) co_await write_as_rival(env, client, cut.appends);
      if (cut.loses_session) request.expire_session();
    };
    CHECK(co_await kernel.serve([&]() -> Task<> {
      const auto file = co_await kernel.open(kernel.root(), "file",
                                             {1, {.writes = true, .appends = cut.appends}, true});
      CHECK(co_await kernel.write(file.value(), 0, Buffer::copy("old")));
      const auto synced = co_await kernel.crash_during(kernel.sync(*file), 100ms, meanwhile);
      CHECK_EQ(synced ? 0 : synced.error(), ECONNABORTED);
      request.deliver();
      has_failed = !co_await kernel.sync(*file);
      CHECK(co_await kernel.close(*file));
    }));
    CHECK(co_await client.get("/file", stored, {}));
  }));
  return stored.bytes + (has_failed ? " EIO" : "");
}

TEST_CASE("a write that a crashed worker has sent is stored once, and gives no error") {
  CHECK_EQ(stored_after({.appends = true}), "old");
  CHECK_EQ(stored_after({.appends = true, .arrives_late = true}), "old");
  CHECK_EQ(stored_after({.appends = true, .has_rival = true}), "oldnew");
  CHECK_EQ(stored_after({.appends = true, .arrives_late = true, .has_rival = true}), "newold");
  CHECK_EQ(stored_after({.has_rival = true}), "new");
#ifdef DOGFS_MUTANTS
  mutation::plant("M7843");
  CHECK_EQ(stored_after({.appends = true}), "oldold");
  mutation::plant("M8400");
  CHECK_EQ(stored_after({.has_rival = true}), "old");
  mutation::plant("");
#endif
}

TEST_CASE("without its session, a write is repeated only if the file proves that it is missing") {
  CHECK_EQ(stored_after({.appends = true, .loses_session = true}), "old");
  CHECK_EQ(stored_after({.appends = true, .arrives_late = true, .loses_session = true}), "old");
  CHECK_EQ(stored_after({.has_rival = true, .loses_session = true}), "new EIO");
  CHECK_EQ(stored_after({.appends = true, .has_rival = true, .loses_session = true}), "oldnew EIO");
}

// Another client has created the file after the kernel's lookup, so the open itself truncates it.
sim::posix::SystemCall<> create_existing_file(sim::posix::Kernel* kernel) {
  CO_TRY_VOID(co_await kernel->file_system().create({}, mount::kRootNode, "file", 0644,
                                                    {.writes = true, .truncates = true}));
  co_return mount::ErrnoResult<>();
}

TEST_CASE("an open that a crash has cut leaves no handle, which would keep the file's node") {
  LocalCluster cluster({.chunks = 1, .policy = "rep-1"});
  CutRequest request(cluster.metadata, true, [](const metadata::Operation& operation) {
    return std::holds_alternative<metadata::WriteInode>(operation);
  });
  REQUIRE(cluster.run([&](Env& env, Client& client) -> Task<> {
    sim::posix::Kernel kernel(env, client,
                              {.memory_bytes = 4 << 20, .leases = false, .nodes_max = 1},
                              {.prunes = false, .own_client = cluster.client_options});
    MemorySource bytes(std::string("bytes"));
    CHECK(co_await client.put("/file", bytes, {}));
    CHECK(co_await kernel.serve([&]() -> Task<> {
      CHECK_FALSE(co_await kernel.crash_during(create_existing_file(&kernel), 100ms));
      CHECK(co_await kernel.look_up(kernel.root(), "file", 1));
      const auto other = co_await kernel.open(kernel.root(), "other", {1, {.reads = true}, true});
      co_await env.sleep(5s);
      CHECK_FALSE(kernel.has_surplus(1));
      CHECK(co_await kernel.close(other.value()));
    }));
  }));
}

bool survives_late_removal() {
  LocalCluster cluster({.chunks = 1, .policy = "rep-1"});
  CutRequest request(cluster.metadata, true, [](const metadata::Operation& operation) {
    return std::holds_alternative<metadata::RemoveEntry>(operation);
  });
  bool survives = false;
  REQUIRE(cluster.run([&](Env& env, Client& client) -> Task<> {
    sim::posix::Kernel kernel(env, client, {.memory_bytes = 4 << 20, .leases = false},
                              {.own_client = cluster.client_options});
    CHECK(co_await kernel.serve([&]() -> Task<> {
      const auto file = co_await kernel.open(kernel.root(), "file", {1, {.reads = true}, true});
      CHECK(co_await kernel.close(file.value()));
      CHECK_FALSE(co_await kernel.crash_during(kernel.remove(kernel.root(), "file", false), 100ms));
      request.deliver();
    }));
    MemorySink stored;
    survives = (co_await client.get("/file", stored, {})).has_value();
  }));
  return survives;
}

TEST_CASE("a call that a crash has cut takes no effect once the next worker serves") {
  CHECK(survives_late_removal());
#ifdef DOGFS_MUTANTS
  mutation::plant("M7842");
  CHECK_FALSE(survives_late_removal());
  mutation::plant("");
#endif
}

}  // namespace
}  // namespace dogfs::nodes::testing
