// Two mounts of one file, in an order of calls that randomised runs meet too rarely.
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

Task<> keep_bytes_read(Kernel& one, Kernel& other, std::string& bytes) {
  bytes = (co_await close_behind_foreign_write(one, other)).value_or("an error");
}

Task<> mount_other(Kernel& one, Kernel& other, std::string& bytes) {
  CHECK(co_await other.serve([&] { return keep_bytes_read(one, other, bytes); }));
}

Task<> mount_twice(Desk desk, std::string& bytes) {
  CHECK(co_await change_object(desk.client, versioned_bucket("versions")));
  Kernel one(desk.env, desk.client, {.path = "/versions", .trash = false});
  Kernel other(desk.env, desk.client, {.path = "/versions", .trash = false});
  CHECK(co_await one.serve([&] { return mount_other(one, other, bytes); }));
}

TEST_CASE("a mount that learns of another's write by its own close reads the new bytes") {
  const RunOptions options;
  DrillStage stage(1, {}, true, options);
  stage.cluster().start();
  stage.world().run_for(5s);
  std::string bytes;
  REQUIRE(stage.perform("mounts", [&](Desk desk) { return mount_twice(desk, bytes); }));
  CHECK_EQ(bytes, "new");
}

}  // namespace
}  // namespace dogfs::sim::posix
