// Tests interleavings of a mount and another client on one file that randomised runs rarely reach.
#include <cerrno>
#include <string>
#include <string_view>
#include <utility>

#include "nodes/client/client.h"
#include "sim/run/runner/drills/drill_fixture.h"
#include "sim/run/workloads/mounts/kernel.h"
#include "sim/run/workloads/objects/object_calls.h"
#include "sim/world/fabric.h"

#include "tests/doctest.h"

namespace dogfs::sim::posix {
namespace {

SystemCall<> write_and_fsync(Kernel& kernel, Descriptor file, std::string text) {
  CO_TRY_VOID(co_await kernel.write(file, 0, Buffer::take(std::move(text))));
  co_return co_await kernel.sync(file);
}

SystemCall<std::string> read_under_lock(Kernel& kernel, Descriptor file) {
  const metadata::FileLock lock{.whole = true, .type = metadata::LockType::kShared};
  CO_TRY_VOID(co_await kernel.lock(file, lock, 0s));
  co_return co_await kernel.read(file, 0, 3);
}

// A mount first learns of another's write from the reply to a close, which only ends a version. Its
// next read must see that write.
SystemCall<std::string> close_behind_foreign_write(Kernel& one, Kernel& other) {
  const OpenRequest request{.process = 1, .mode = {.reads = true, .writes = true}, .creates = true};
  CO_TRY(file, co_await one.open(one.root(), "file", request));
  CO_TRY_VOID(co_await write_and_fsync(one, file, "one"));
  CO_TRY(same, co_await other.open(other.root(), "file", request));
  CO_TRY_VOID(co_await write_and_fsync(other, same, "old"));
  CO_TRY_VOID(co_await read_under_lock(one, file));
  CO_TRY_VOID(co_await write_and_fsync(other, same, "new"));
  CO_TRY_VOID(co_await one.flush(file));
  co_return co_await read_under_lock(one, file);
}

SystemCall<Node> make_empty_file(Kernel& kernel, std::string name) {
  return kernel.make(kernel.root(), std::move(name), {.mode = 0644});
}

SystemCall<Node> make_top_directory(Kernel& kernel, std::string name) {
  mount::NewInode directory{.mode = 0755};
  directory.is_directory = true;
  return kernel.make(kernel.root(), std::move(name), std::move(directory));
}

SystemCall<> rename_in_root(Kernel& kernel, std::string from, std::string to) {
  return kernel.rename(kernel.root(), std::move(from), kernel.root(), std::move(to), false);
}

SystemCall<std::string> try_to_open(Kernel& kernel, std::string name) {
  const auto file = co_await kernel.open(kernel.root(), std::move(name), {1, {.reads = true}});
  if (!file && file.error() == ENOENT) co_return "missing";
  CO_TRY_VOID(file);
  co_return "opened";
}

// Renames a name that another mount has replaced. It is cached, so Linux would not look it up.
SystemCall<std::string> rename_behind_foreign_rename(Kernel& one, Kernel& other) {
  CO_TRY_VOID(co_await make_empty_file(one, "first"));
  CO_TRY_VOID(co_await make_empty_file(one, "second"));
  CO_TRY_VOID(co_await rename_in_root(other, "first", "second"));
  CO_TRY_VOID(co_await rename_in_root(one, "second", "third"));
  co_return co_await try_to_open(one, "first");
}

SystemCall<std::string> link_before_foreign_rename(Kernel& one, Kernel& other) {
  CO_TRY(file, co_await make_empty_file(one, "first"));
  CO_TRY_VOID(co_await one.link(file, one.root(), "second"));
  CO_TRY_VOID(co_await rename_in_root(other, "first", "third"));
  co_return co_await try_to_open(one, "first");
}

// Recreates a removed link's name in a versioned bucket, where the old linked file is unwritable.
SystemCall<std::string> create_at_lost_name(Kernel& one, nodes::Client& client) {
  CO_TRY(bucket, co_await make_top_directory(one, "bucket"));
  CO_TRY(file, co_await one.make(bucket, "first", {.mode = 0644}));
  CO_TRY_VOID(co_await one.link(file, bucket, "second"));
  CO_TRY_VOID(co_await one.link(file, bucket, "third"));
  CHECK(co_await client.remove("/bucket/third", false));
  const metadata::ChangeBucket versioning{
      .bucket = {"bucket"},
      .labels = {{.name = std::string(metadata::kVersioningLabel), .value = "Enabled"}}};
  CHECK(co_await change_object(client, versioning));
  const OpenRequest request{.process = 1, .mode = {.writes = true}, .creates = true};
  const auto frozen = co_await one.open(bucket, "first", request);
  CHECK_EQ(frozen ? 0 : int{frozen.error()}, EPERM);
  CO_TRY_VOID(co_await one.open(bucket, "third", request));
  co_return "opened";
}

// Opens a hard link's stale name after a rename. The link count is the same, so gives no hint.
SystemCall<std::string> open_link_into_trash(Kernel& one, nodes::Client& client) {
  CO_TRY(tree, co_await make_top_directory(one, ".tree"));
  {
    CO_TRY(file, co_await one.make(tree, "first", {.mode = 0644}));
    CO_TRY_VOID(co_await one.link(file, one.root(), "second"));
  }
  CHECK(co_await client.set_trash(3600));
  CHECK(co_await client.remove("/.tree", true));
  one.shrink();
  CO_TRY_VOID(co_await one.look_up(one.root(), "second"));
  CHECK(co_await client.rename("/second", "/third", false));
  co_return co_await try_to_open(one, "second");
}

using CallsBesideClient = SystemCall<std::string> (*)(Kernel& one, nodes::Client& client);

Task<> keep_call_result(SystemCall<std::string> calls, std::string& result) {
  result = (co_await std::move(calls)).value_or("an error");
}

Task<> mount_beside_client(OperatorClients clients, CallsBesideClient calls, std::string& result) {
  Kernel one(clients.env, clients.client, {});
  CHECK(co_await one.serve([&] { return keep_call_result(calls(one, clients.client), result); }));
}

struct TwoMountTestCase {
  SystemCall<std::string> (*calls)(Kernel& one, Kernel& other);
  std::string path = "/";
  std::string result;
};

Task<> mount_other(Kernel& one, Kernel& other, TwoMountTestCase& trial) {
  CHECK(co_await other.serve(
      [&] { return keep_call_result(trial.calls(one, other), trial.result); }));
}

Task<> mount_twice(OperatorClients clients, TwoMountTestCase& trial) {
  CHECK(co_await change_object(clients.client, versioned_bucket("versions")));
  Kernel one(clients.env, clients.client, {.path = trial.path, .trash = false});
  Kernel other(clients.env, clients.client, {.path = trial.path, .trash = false});
  CHECK(co_await one.serve([&] { return mount_other(one, other, trial); }));
}

void stage_mounts(const auto& work) {
  const RunOptions options;
  DrillFixture fixture(1, {}, options);
  fixture.cluster().start();
  fixture.world().run_for(5s);
  REQUIRE(fixture.perform("mounts", work));
}

std::string run_on_two_mounts(TwoMountTestCase trial) {
  stage_mounts([&](OperatorClients clients) { return mount_twice(clients, trial); });
  return trial.result;
}

std::string run_beside_client(CallsBesideClient calls) {
  std::string result;
  stage_mounts(
      [&](OperatorClients clients) { return mount_beside_client(clients, calls, result); });
  return result;
}

constexpr Duration kMountReplyDelay = 400ms;

void check_aged(std::string_view call, Duration valid_for) {
  CAPTURE(call);
  CHECK_GT(to_ms(valid_for), 0);
  CHECK_LE(to_ms(valid_for + kMountReplyDelay), to_ms(mount::MountOptions().cache_for));
}

SystemCall<std::string> change_with_late_replies(mount::FileSystem& files) {
  const mount::Caller root{0, 0, 1};
  mount::NewInode directory{.mode = 0755};
  directory.is_directory = true;
  CO_TRY(made, co_await files.make(root, mount::kRootNode, "directory", directory));
  check_aged("mkdir", made.valid_for);
  CO_TRY(created, co_await files.create(root, made.node, "first", 0644, {.reads = true}));
  check_aged("create", created.entry.valid_for);
  CO_TRY(linked, co_await files.link(root, created.entry.node, made.node, "second"));
  check_aged("link", linked.valid_for);
  check_aged("the status of a link", linked.stat.valid_for);
  CO_TRY(changed, co_await files.set_stat(root, made.node, {.mode = 0700}, 0));
  check_aged("chmod", changed.valid_for);
  co_return "changed";
}

TEST_CASE("the time that a reply was under way counts against the kernel's caches") {
  const RunOptions options;
  DrillFixture fixture(1, {}, options);
  fixture.cluster().start();
  fixture.world().run_for(5s);
  for (const Host* server : fixture.cluster().metadata())
    fixture.world().fabric().clog(*server, fixture.world().host("operator"), kMountReplyDelay);
  const CallsBesideClient calls = [](Kernel& one, nodes::Client&) {
    return change_with_late_replies(one.file_system());
  };
  std::string result;
  CHECK(fixture.perform("mounts", [&](OperatorClients clients) {
    return mount_beside_client(clients, calls, result);
  }));
  CHECK_EQ(result, "changed");
}

TEST_CASE("a mount that learns of another's write by its own close reads the new bytes") {
  CHECK_EQ(run_on_two_mounts({.calls = close_behind_foreign_write, .path = "/versions"}), "new");
}

TEST_CASE("a mount's own rename or link does not hide that another mount has moved the file") {
  CHECK_EQ(run_on_two_mounts({.calls = rename_behind_foreign_rename}), "missing");
  CHECK_EQ(run_on_two_mounts({.calls = link_before_foreign_rename}), "missing");
}

TEST_CASE("an open is not refused because of a file that has lost the name") {
  CHECK_EQ(run_beside_client(create_at_lost_name), "opened");
}

TEST_CASE("the old name of a hard link does not open while the first name is in a removed tree") {
  CHECK_EQ(run_beside_client(open_link_into_trash), "missing");
}

}  // namespace
}  // namespace dogfs::sim::posix
