

#include "core/namespace/api/objects/lock_labels.h"
#include "core/namespace/store/tables.h"

#include "tests/core/namespace/cluster_fixture.h"

#include "tests/doctest.h"

namespace dogfs::metadata {
namespace {

// The file /b/d/f, locked by a label, at a wall time that the test sets.
struct LockedFile : ClusterFixture {
  static constexpr int64_t kStart = 1000;

  explicit LockedFile(const Label& lock, uint32_t version = kLatestClusterVersion)
      : ClusterFixture(6, "rs-4-2", version) {
    REQUIRE(make_directory("/b/d", true).has_value());
    REQUIRE(make_directory("/bb").has_value());
    REQUIRE(put_inline("/b/other", "o").has_value());
    REQUIRE_EQ(
        at_wall(PutInline{.path = "/b/d/f", .content = "kept", .attributes = {.labels = {lock}}}),
        "ok");
  }
  static Label retention(RetentionMode mode, int64_t seconds, bool bypass = false) {
    return RetentionRequest{mode, kStart + seconds, kStart, bypass}.label();
  }

  std::string at_wall(const Operation& operation) {
    Command command{.wall = {wall * 1'000'000'000}, .operation = operation};
    if (!leader_operation(operation)) {
      command.client = client;
      command.request = command.acknowledged_below = request = request.next();
    }
    return outcome(apply(command));
  }
  std::string set(const Label& label) {
    return at_wall(
        SetAttributes{.path = "/b/d/f", .labels = {{label.kind, label.name, label.value}}});
  }
  void count(uint64_t seconds) {
    REQUIRE_EQ(at_wall(AdvanceTrash{machine.trash_clock(), machine.trash_clock() + seconds}), "ok");
    check_sound(*this);
  }

  int64_t wall = kStart;
};

Label legal_hold_label(const char* status) {
  return {LabelKind::kXattr, std::string(kLegalHoldLabel), status};
}

TEST_CASE(
    "no operation removes, replaces or changes a locked file, or takes it out of its bucket") {
  const Keep elsewhere{.directory = "/bb/versions"};
  const std::vector<Operation> refused = {
      Remove{.path = "/b/d/f"},
      Remove{.path = "/b/d/f", .keep = elsewhere},
      Remove{.path = "/b/d/f", .keep = Keep{.directory = "/b/versions", .unversioned = false}},
      Remove{.path = "/b", .recursive = true, .forever = true},
      PutInline{.path = "/b/d/f"},
      PutInline{.path = "/b/d/f", .keep = elsewhere},
      Copy{.from = "/b/other", .to = "/b/d/f"},
      Rename{.from = "/b/other", .to = "/b/d/f"},
      Rename{.from = "/b/d/f", .to = "/bb/f"},
      Rename{.from = "/b/d", .to = "/d"},
      Rename{.from = "/b", .to = "/c"},
      Truncate{.path = "/b/d/f"},
      Concatenate{.path = "/b/d/f", .sources = {"/b/other"}},
      Concatenate{.path = "/b/other", .sources = {"/b/d/f"}},
      OpenAppend{.path = "/b/d/f"}};
  for (const Label& lock :
       {legal_hold_label("ON"), LockedFile::retention(RetentionMode::kCompliance, 100)}) {
    LockedFile fs(lock);
    for (const Operation& operation : refused) {
      CAPTURE(&operation - refused.data());
      CHECK_EQ(fs.at_wall(operation), "denied");
    }
    CHECK_EQ(outcome(fs.put("/b/d/f", {100})), "denied");
    check_sound(fs);
  }
}

TEST_CASE("a lock goes with its file into former versions and snapshots, and not into copies") {
  LockedFile fs(LockedFile::retention(RetentionMode::kCompliance, 100));
  CHECK_EQ(fs.at_wall(Copy{.from = "/b/d/f", .to = "/b/d/copy"}), "ok");
  CHECK_EQ(fs.at_wall(PutInline{.path = "/b/d/f", .keep = Keep{.directory = "/b/versions"}}), "ok");
  CHECK_EQ(fs.at_wall(Remove{.path = "/b/d", .recursive = true}), "ok");
  CHECK_EQ(fs.at_wall(Remove{.path = "/b/versions", .recursive = true}), "denied");
  const auto restored = copy_through_snapshot(fs.machine, 100);
  REQUIRE(restored.has_value());
  CHECK_EQ(restored->tables().use(kRootDirectory).locked, 1u);
  CHECK(restored->tables().backlog().retentions == fs.machine.tables().backlog().retentions);
}

TEST_CASE("a retention ends only when both its date and the counted time have passed") {
  LockedFile fs(LockedFile::retention(RetentionMode::kCompliance, 100));
  SUBCASE("the wall clock jumps ahead") {
    fs.wall += 1'000'000;
    fs.count(50);
  }
  SUBCASE("the wall clock stands") { fs.count(200); }
  CHECK_EQ(fs.at_wall(Remove{.path = "/b/d/f"}), "denied");
  fs.wall += 100;
  fs.count(60);
  CHECK(fs.machine.tables().backlog().retentions.empty());
  CHECK_EQ(fs.at_wall(Remove{.path = "/b", .recursive = true}), "ok");
}

TEST_CASE("a leader whose clock is ahead does not shorten a new retention") {
  LockedFile fs(legal_hold_label("OFF"));
  fs.wall += 1'000'000;
  REQUIRE_EQ(fs.set(LockedFile::retention(RetentionMode::kCompliance, 100)), "ok");
  CHECK_EQ(fs.at_wall(Remove{.path = "/b/d/f"}), "denied");
}

TEST_CASE("a retention can be extended, and only a governance retention can be bypassed") {
  for (const auto mode : {RetentionMode::kGovernance, RetentionMode::kCompliance}) {
    LockedFile fs(LockedFile::retention(mode, 100));
    CHECK_EQ(fs.set(LockedFile::retention(mode, 200)), "ok");
    CHECK_EQ(fs.set(LockedFile::retention(mode, 150)), "denied");
    CHECK_EQ(fs.set(RetentionLabel{.mode = mode, .released = true}.label()), "denied");
    CHECK_EQ(fs.set({LabelKind::kXattr, std::string(kRetentionLabel), "x"}), "denied");
    CHECK_EQ(fs.set({LabelKind::kXattr, std::string(kRetainLabel), "NONE 1"}), "invalid");
    const std::string bypassed = mode == RetentionMode::kGovernance ? "ok" : "denied";
    CHECK_EQ(fs.set(LockedFile::retention(RetentionMode::kNone, 0, true)), bypassed);
    CHECK_EQ(fs.at_wall(Remove{.path = "/b", .recursive = true}), bypassed);
  }
}

TEST_CASE("before cluster version 9 the labels of locks are labels like any other") {
  LockedFile fs(legal_hold_label("ON"), 8);
  CHECK_EQ(fs.at_wall(Remove{.path = "/b/d/f"}), "ok");
  check_sound(fs);
}

}  // namespace

}  // namespace dogfs::metadata
