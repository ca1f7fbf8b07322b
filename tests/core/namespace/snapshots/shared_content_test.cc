// The inline bytes that the versions of a file's row share, and the memory that old rows may take.

#include <map>
#include <string>

#include <fmt/format.h>

#include "core/base/random.h"
#include "core/namespace/recovery/reconciled_groups.h"
#include "core/namespace/store/tables.h"

#include "tests/core/namespace/snapshots/snapshot_fixture.h"

#include "tests/doctest.h"

namespace dogfs::metadata {
namespace {

constexpr size_t kSharedFileBytes = 2000;

struct SharingFixture : SnapshotFixture {
  explicit SharingFixture(uint32_t version = kLatestClusterVersion) : GroupsFixture(version) {
    REQUIRE(ask(SetInlineBytes{kSharedFileBytes}));
    REQUIRE(ask(MakeDirectory{.path = "/top"}));
    put('a');
  }

  void put(char fill) {
    content.assign(kSharedFileBytes, fill);
    REQUIRE(ask(PutInline{.path = path, .content = content}));
  }
  void take_snapshot() { shown[take("/top")] = {path, content}; }
  void change_mode() { REQUIRE(ask(SetAttributes{.path = path, .mode = ++mode})); }
  void check_snapshots() {
    check();
    for (const auto& [number, file] : shown) {
      const auto found = read_at(number, LocateQuery{.path = file.first});
      REQUIRE(found);
      REQUIRE(std::get<FileLocation>(*found).content == file.second);
    }
  }

  void change_at_random(Random& random) {
    switch (random.below(8)) {
      case 0: return put(static_cast<char>('a' + random.below(2)));
      case 1:
        content.resize(content.size() - 1);
        REQUIRE(ask(Truncate{path, content.size()}));
        return;
      case 2: {
        const std::string from = std::exchange(path, fmt::format("/top/{}", random.next()));
        REQUIRE(ask(Rename{from, path}));
        return;
      }
      case 3:
        if (shown.empty()) return;
        drop(shown.extract(std::next(shown.begin(), static_cast<int>(random.below(shown.size()))))
                 .key());
        return tidy_up();
      case 4: return change_mode();
      default: return take_snapshot();
    }
  }

  std::string path = "/top/file";
  std::string content;
  uint16_t mode = 0600;
  std::map<SnapshotNumber, std::pair<std::string, std::string>> shown;  // path and bytes
};

TEST_CASE("unchanged inline bytes are stored once, however many snapshots show them") {
  SharingFixture fs;
  for (int round = 0; round < 5; ++round) {
    fs.take_snapshot();
    fs.change_mode();
  }
  CHECK_LT(fs.total(&Counters::old_row_bytes), kSharedFileBytes);
  fs.check_snapshots();
  fs.put('b');
  CHECK_LT(fs.total(&Counters::old_row_bytes), 2 * kSharedFileBytes);
  fs.check_snapshots();
}

TEST_CASE("below cluster version 20 each old row has its own bytes") {
  SharingFixture fs(kNeededDataVersion - 1);
  fs.take_snapshot();
  fs.change_mode();
  CHECK_GT(fs.total(&Counters::old_row_bytes), kSharedFileBytes);
}

TEST_CASE("snapshots keep shared bytes through changes, deletions, splits and a recovery") {
  for (uint64_t seed = 1; seed <= 8; ++seed) {
    CAPTURE(seed);
    Random random(seed);
    SharingFixture fs;
    for (int step = 1; step <= 40; ++step) {
      if (step % 15 == 0) fs.split(kRootGroup);
      fs.change_at_random(random);
      fs.check_snapshots();
    }
    auto recovered = reconcile_groups(fs.groups);
    REQUIRE(recovered);
    for (auto& [group, tables] : recovered->groups)
      fs.groups.at(group) = StateMachine(std::move(tables), fs.groups.at(group).applied());
    fs.check_snapshots();
  }
}

}  // namespace
}  // namespace dogfs::metadata
