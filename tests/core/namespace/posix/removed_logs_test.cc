// Tests that a file with an open append block keeps its records for its readers after its removal.
#include <cstdint>
#include <string>
#include <variant>
#include <vector>

#include "core/namespace/api/cluster_version.h"

#include "tests/core/namespace/cluster_fixture.h"
#include "tests/core/namespace/posix/posix_fixture.h"

#include "tests/doctest.h"

namespace dogfs::metadata {
namespace {

ActivateAppend activation_of_log(const AppendOpened& log) {
  return {.file = log.file,
          .block = log.block.block,
          .epoch = log.epoch,
          .node = log.block.shards[0].node,
          .activation = 1,
          .begun = true};
}

void check_log_outlives(const Operation& removal, bool splits) {
  CAPTURE(operation_name(removal));
  CAPTURE(splits);
  PosixFixture fs;
  fs.must(MakeDirectory{.path = "/top/logs"});
  fs.must(SetQuota{"/top", {.bytes = 1000}});
  fs.create("/top/logs/other");
  const auto log =
      std::get<AppendOpened>(fs.must(OpenAppend{.path = "/top/logs/log", .create = true}));
  if (splits) fs.split(kRootGroup, 1);
  const auto lead = [&](const Operation& operation) {
    return verdict_of(fs.lead(fs.owner_of(slot_of(log.block.block)), operation));
  };
  REQUIRE_EQ(lead(activation_of_log(log)), "ok");
  const InodeName file = fs.name("/top/logs/log");
  const FileHandle claim = fs.change(ClaimFile{file}).claim;
  fs.must(removal);
  fs.clean_up();
  fs.restart();
  fs.check_all();
  CHECK_EQ(lead(activation_of_log(log)), "precondition");
  CHECK(fs.inspect({.inode = file}).status.appending);
  CHECK_EQ(lead(FixAppend{log.file, log.block.block, log.epoch.next(), 300, {0, 1}}), "ok");
  CHECK_EQ(fs.inspect({.inode = file}).status.length, 300);
  fs.check_all();
  fs.must(AbandonUpload{claim, kClaimEpoch});
  fs.clean_up();
  CHECK(fs.joined().tables().block(log.block.block)->is_garbage());
  fs.check_all();
}

TEST_CASE("a claimed log is sealed when it loses its name, and goes with its claim") {
  const std::vector<Operation> removals{
      Remove{"/top/logs/log"},
      Remove{"/top/logs", true},
      RemoveEntry{.path = "/top/logs/log"},
      Rename{"/top/logs/other", "/top/logs/log"},
      PutInline{.path = "/top/logs/log", .content = "new"},
      DeleteObject{.name = {.bucket = {"top"}, .key = "logs/log"}}};
  for (const Operation& removal : removals)
    for (const bool splits : {false, true}) check_log_outlives(removal, splits);
}

TEST_CASE("a pin keeps the open block of a removed log, except in a cluster of an older version") {
  for (const uint32_t version : {kNeededDataVersion - 1, kNeededDataVersion}) {
    ClusterFixture fs(6, "rs-4-2", version);
    const auto log =
        std::get<AppendOpened>(fs.ask(OpenAppend{.path = "/log", .create = true}).value());
    REQUIRE(fs.lead(activation_of_log(log)));
    const auto pin = std::get<UploadStarted>(fs.ask(HoldFile{.file = log.file}).value());
    REQUIRE(fs.ask(Remove{.path = "/log", .forever = true}));
    CHECK_EQ(fs.machine.tables().block(log.block.block)->state,
             version < kNeededDataVersion ? BlockState::kGarbage : BlockState::kSealing);
    REQUIRE(fs.ask(AbandonUpload{pin.file, pin.epoch}));
    CHECK(fs.machine.tables().block(log.block.block)->is_garbage());
  }
}

}  // namespace
}  // namespace dogfs::metadata
