// Two mounts of one file, in an order of calls that randomised runs meet too rarely.
#include <cerrno>
#include <string>
#include <utility>

#include "sim/run/runner/drills/drill_stage.h"
#include "sim/run/workloads/mounts/kernel.h"
#include "sim/run/workloads/objects/object_calls.h"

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

// The close ends a version, and changes nothing else. Its answer is the first to tell of the last
// write.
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

SystemCall<> rename_in_root(Kernel& kernel, std::string from, std::string to) {
  return kernel.rename(kernel.root(), std::move(from), kernel.root(), std::move(to), false);
}

SystemCall<std::string> try_to_open(Kernel& kernel, std::string name) {
  const auto file = co_await kernel.open(kernel.root(), std::move(name), {1, {.reads = true}});
  if (!file && file.error() == ENOENT) co_return "missing";
  CO_TRY_VOID(file);
  co_return "opened";
}

// The kernel has cached "second", too, so even Linux would not look it up before the rename.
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

struct TwoMountTrial {
  SystemCall<std::string> (*calls)(Kernel& one, Kernel& other);
  std::string path = "/";
  std::string result = {};
};

Task<> keep_trial_result(Kernel& one, Kernel& other, TwoMountTrial& trial) {
  trial.result = (co_await trial.calls(one, other)).value_or("an error");
}

Task<> mount_other(Kernel& one, Kernel& other, TwoMountTrial& trial) {
  CHECK(co_await other.serve([&] { return keep_trial_result(one, other, trial); }));
}

Task<> mount_twice(Desk desk, TwoMountTrial& trial) {
  CHECK(co_await change_object(desk.client, versioned_bucket("versions")));
  Kernel one(desk.env, desk.client, {.path = trial.path, .trash = false});
  Kernel other(desk.env, desk.client, {.path = trial.path, .trash = false});
  CHECK(co_await one.serve([&] { return mount_other(one, other, trial); }));
}

std::string run_on_two_mounts(TwoMountTrial trial) {
  const RunOptions options;
  DrillStage stage(1, {}, true, options);
  stage.cluster().start();
  stage.world().run_for(5s);
  REQUIRE(stage.perform("mounts", [&](Desk desk) { return mount_twice(desk, trial); }));
  return trial.result;
}

TEST_CASE("a mount that learns of another's write by its own close reads the new bytes") {
  CHECK_EQ(run_on_two_mounts({close_behind_foreign_write, "/versions"}), "new");
}

TEST_CASE("a mount's own rename or link does not hide that another mount has moved the file") {
  CHECK_EQ(run_on_two_mounts({rename_behind_foreign_rename}), "missing");
  CHECK_EQ(run_on_two_mounts({link_before_foreign_rename}), "missing");
}

}  // namespace
}  // namespace dogfs::sim::posix
