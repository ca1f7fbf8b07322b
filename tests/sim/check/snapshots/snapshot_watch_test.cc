// Tests the oracle of tree snapshots, on a state machine whose rows are forged after a snapshot.
#include "sim/check/snapshots/snapshot_watch.h"

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/namespace/rules/rewriting/moves.h"

#include "tests/sim/check/forged_file.h"
#include "tests/sim/check/sole_report.h"

#include "tests/doctest.h"

namespace dogfs::sim {
namespace {

struct WatchedSnapshots : ForgedFile {
  // Applies an operation on snapshots, as the MergedLog does.
  void step(const metadata::Operation& operation) {
    REQUIRE(SnapshotWatch::is_about_snapshots(operation));
    done(std::holds_alternative<metadata::StepTreeSnapshots>(operation) ? lead(operation)
                                                                        : ask(operation));
    watch.follow(groups);
  }
  // Snapshots are numbered from 1.
  void take(const std::string& path,
            metadata::SnapshotOrigin origin = metadata::SnapshotOrigin::kManual) {
    step(metadata::CreateTreeSnapshot{.path = path, .name = "s", .origin = origin});
  }
  // Makes snapshot 1 show another value of the row. An empty value hides the row.
  void forge_old_row(const std::string& key, std::string value) {
    tables().store().write_old_row(metadata::key::old_row(key, 1),
                                   encode(metadata::OldRow{std::move(value), directory}));
  }
  // Changes the file for the present and for all snapshots.
  void forge_file(const auto& change) {
    metadata::FileRow row = *tables().file(file);
    change(row);
    tables().store().relocate(metadata::key::file(file), encode(row));
  }
  const Violations& checked() {
    violations = {};
    watch.check(groups);
    return violations;
  }

  SnapshotWatch::Groups groups{&state.tables()};
  Violations violations;
  SnapshotWatch watch{violations};
};

TEST_CASE_FIXTURE(WatchedSnapshots, "a snapshot that keeps its moment passes, and is forgotten") {
  take("/d");
  put("/d/f", 2000);
  put("/d/g", 2000);
  take("/");
  done(ask(metadata::Remove{.path = "/d", .recursive = true, .forever = true}));
  CHECK(violations.empty());
  CHECK(checked().empty());
  CHECK_EQ(watch.moment(1)->stat("/d/f")->length, kLength);
  step(metadata::DeleteTreeSnapshot{1});
  CHECK(violations.empty());
  CHECK(watch.moment(1) == nullptr);
}

TEST_CASE_FIXTURE(WatchedSnapshots, "a snapshot that differs from its moment is seen") {
  take("/");
  const char* words = "\"./d\" has another row";
  SUBCASE("a lost name") {
    forge_old_row(metadata::key::dentry(directory, "f"), "");
    words = "\"./d\" has other names";
  }
  SUBCASE("a later name") {
    forge_old_row(metadata::key::dentry(directory, "g"),
                  encode(*tables().dentry(directory, "f"), directory));
    words = "\"./d\" has other names";
  }
  SUBCASE("a directory's quota") {
    metadata::DirectoryRow row = *tables().directory(directory);
    row.quota.entries = 5;
    forge_old_row(metadata::key::directory(directory), encode(row));
  }
  SUBCASE("a directory's times") {
    forge_old_row(metadata::key::times(directory),
                  encode(metadata::TimesRow{.modified = WallTime{5}}));
  }
  SUBCASE("a file's owner") {
    forge_file([](metadata::FileRow& row) { row.attributes.owner = "bob"; });
    words = "\"./d/f\" has another row";
  }
  SUBCASE("a lost file") {
    forge_old_row(metadata::key::file(file), "");
    words = "\"./d/f\" has another row";
  }
  check_sole_report(checked(), Oracle::kTreeSnapshot, words);
}

TEST_CASE_FIXTURE(WatchedSnapshots, "a snapshot's file may lie elsewhere only after a move") {
  take("/d");
  put("/other", kLength);
  const BlockId target = block_of("/other");
  forge_file([&](metadata::FileRow& row) { row.extents[0].block = target; });
  check_sole_report(checked(), Oracle::kTreeSnapshot, "\"./f\" has another row");
  watch.origins().follow({.block = target, .ranges = {{file, block, 0, 1000}}});
  check_sole_report(checked(), Oracle::kTreeSnapshot, "\"./f\" has another row");
  watch.origins().follow({.block = target, .ranges = {{file, block, 1000, 3000, 0, 1000}}});
  CHECK(checked().empty());
}

TEST_CASE("inline bytes keep their origin through two moves, and other bytes have another") {
  const metadata::FileHandle file{InodeId(1), InodeId(9)};
  ByteOrigins origins;
  origins.follow(
      {.block = BlockId(1), .ranges = {{file, {}, 0, 4, inline_fingerprint(file, "abcd"), 10}}});
  origins.follow({.block = BlockId(2), .ranges = {{file, BlockId(1), 10, 4, 0, 20}}});
  const auto moved = origins.trace(file, "", {{0, 4, BlockId(2), 20}});
  CHECK(moved == origins.trace(file, "abcd", {}));
  CHECK(moved != origins.trace(file, "abce", {}));
  CHECK(moved != origins.trace(file, "", {{0, 4, BlockId(2), 21}}));
}

TEST_CASE_FIXTURE(WatchedSnapshots, "a snapshot's freed block is seen at the next snapshot") {
  take("/d");
  done(ask(metadata::Remove{.path = "/d/f", .forever = true}));
  SUBCASE("garbage") {
    forge_block([](metadata::BlockRow& row) {
      row.state = metadata::BlockState::kGarbage;
      row.held_since = 0;
    });
  }
  SUBCASE("deleted") { tables().erase(metadata::key::block(block)); }
  take("/");
  check_sole_report(violations, Oracle::kDurability, "in snapshot 1 was freed");
}

TEST_CASE_FIXTURE(WatchedSnapshots, "only the snapshot of a backup follows a weakening") {
  const auto weaken = [this] {
    forge_file([](metadata::FileRow& row) { row.policy = weaker_policy(); });
    forge_block([](metadata::BlockRow& row) { row.converts_to = weaker_policy(); });
  };
  SUBCASE("of a backup") {
    take("/d", metadata::SnapshotOrigin::kBackup);
    weaken();
    CHECK(checked().empty());
  }
  SUBCASE("of a user") {
    take("/d");
    weaken();
    check_sole_report(checked(), Oracle::kDurability, "survives 2 losses");
  }
}

TEST_CASE_FIXTURE(WatchedSnapshots, "an agreed weakening stops at a snapshot's directory") {
  forge_block([](metadata::BlockRow& row) { row.converts_to = weaker_policy(); });
  take("/d");
  CHECK(violations.empty());
  forge_block([](metadata::BlockRow& row) { row.policy = *std::exchange(row.converts_to, {}); });
  check_sole_report(checked(), Oracle::kDurability, "a directory that demands 2 losses");
}

TEST_CASE_FIXTURE(WatchedSnapshots, "an export keeps the blocks of a snapshot that is deleted") {
  take("/d");
  done(ask(metadata::Remove{.path = "/d/f", .forever = true}));
  take("/", metadata::SnapshotOrigin::kExport);
  step(metadata::DeleteTreeSnapshot{1});
  CHECK(violations.empty());
  tables().erase(metadata::key::block(block));
  check_sole_report(checked(), Oracle::kDurability, "in export 2 was freed");
  step(metadata::DeleteTreeSnapshot{2});
  CHECK(checked().empty());
}

TEST_CASE_FIXTURE(WatchedSnapshots, "a snapshot is of its path, and every group has begun it") {
  const auto take_in_steps = [this](InodeId top) {
    step(metadata::StepTreeSnapshots{.begin = metadata::TreeSnapshot{1, "s", "/d"}});
    CHECK(violations.empty());
    step(metadata::CreateTreeSnapshot{
        .path = "/d", .name = "s", .cut = metadata::SnapshotCut{1, top}});
  };
  SUBCASE("honest") {
    take_in_steps(directory);
    CHECK(violations.empty());
  }
  SUBCASE("another directory") {
    take_in_steps(metadata::kRootDirectory);
    check_sole_report(violations, Oracle::kTreeSnapshot, "snapshot 1 is not of /d");
  }
  SUBCASE("a group that has not begun") {
    const metadata::Tables late;
    groups.push_back(&late);
    take_in_steps(directory);
    check_sole_report(violations, Oracle::kTreeSnapshot, "a group lacks it");
  }
}

}  // namespace
}  // namespace dogfs::sim
