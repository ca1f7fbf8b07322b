// Tests settings changes that lose their coordinator, and trees that were large before a split.

#include "core/namespace/api/objects/labels.h"
#include "core/namespace/execution.h"
#include "core/namespace/partition/alone.h"
#include "core/namespace/store/tables.h"

#include "tests/core/namespace/groups/groups_fixture.h"

#include "tests/doctest.h"

namespace dogfs::metadata {
namespace {

// Two groups. The second holds `path`, and never learns the outcome of a change of the settings.
class PendingSettings : public GroupsFixture {
 public:
  explicit PendingSettings(const Operation& change, uint32_t version = kLatestClusterVersion)
      : GroupsFixture(version), upper_(split(kRootGroup)) {
    REQUIRE(ask(MakeDirectory{.path = "/top"}));
    for (int i = 0; last_asked != upper_; ++i) {
      path = fmt::format("/top/{}", i);
      REQUIRE(ask(PutInline{.path = path}));
    }
    delays_outcomes = true;
    const Response changed = leader_operation(change) ? lead(kRootGroup, change) : ask(change);
    REQUIRE(changed);
    REQUIRE_EQ(groups.at(upper_).tables().local().groups().locks().size(), 1u);
  }

  bool waits(const Operation& operation) {
    const Response response =
        apply(upper_, leader_operation(operation) ? Command{.operation = operation}
                                                  : request_to(upper_, operation));
    REQUIRE(response);
    return *response == Reply(Unfinished{.locked = true});
  }
  bool reads() const {
    const StateMachine& state = groups.at(upper_);
    return !read_in_single_group(state.tables(), [&] { CHECK(state.stat(path)); });
  }

  std::string path;

 private:
  const GroupId upper_;
};

TEST_CASE("a pending change of the trash stops removals, but no read and no put") {
  PendingSettings fs(SetTrash{.seconds = 1000});
  CHECK(fs.reads());
  CHECK_FALSE(fs.waits(PutInline{.path = fs.path, .content = "new"}));
  CHECK(fs.waits(Remove{.path = fs.path}));
  CHECK(fs.waits(AdvanceTrash{0, 20}));
  CHECK(fs.waits(SetTrash{.seconds = 0}));
  CHECK(fs.waits(PutInline{.path = fs.path, .content = std::string(limits::kInlineBytesMax, 'x')}));
}

TEST_CASE("a pending change of the rules stops puts, but no read") {
  PendingSettings mounts(EnableMounts{});
  PendingSettings older(SetTrash{.seconds = 1000}, kAgingVersion - 1);
  for (PendingSettings* fs : {&mounts, &older}) {
    CHECK(fs->reads());
    CHECK(fs->waits(PutInline{.path = fs->path}));
  }
}

// Each outcome carries all shared settings, so the upgrade's late outcome would undo the change.
TEST_CASE("no change of the settings overtakes a pending upgrade") {
  PendingSettings fs(SetClusterVersion{kAgingVersion}, kAgingVersion - 1);
  const auto& [upper, state] = *fs.groups.rbegin();
  const Transaction next{.id = {kRootGroup, Term(2), 1}, .index = {}};
  const auto missing =
      dry_run_command(fs.groups.at(kRootGroup), fs.request_to(kRootGroup, SetInlineBytes{1}), next);
  REQUIRE(missing);
  const Response response =
      fs.step(upper, LockRows{.transaction = next.id,
                              .slots = state.tables().local().slots(),
                              .claim = plan_claim(state.tables(), missing->wants, {})});
  REQUIRE(response);
  CHECK(*response == Reply(Unfinished{.locked = true}));
}

class GrownBucket : public GroupsFixture {
 public:
  GrownBucket() { REQUIRE(ask(MakeDirectory{.path = "/box"})); }

  void put(const std::string& key) {
    REQUIRE(ask(PutInline{.content = "x", .object = ObjectWrite{{{"box"}, key}}}));
  }
  void erase(const std::string& key) { REQUIRE(ask(DeleteObject{{{"box"}, key}})); }
  Slot slot_at(const std::string& path) {
    return slot_of(std::get<Attributes>(read(StatQuery{path}).value()).id);
  }
  void fill_slot_of(const std::string& path) {
    const Slot full = slot_at(path);
    groups.at(owner_of(full)).tables().put(full, SlotRow{.next_inode = 100'000});
  }
};

TEST_CASE(
    "small folders stay in a full slot, and are deleted after a split without a transaction") {
  GrownBucket fs;
  SUBCASE("before the first split") {}
  SUBCASE("between two splits") { fs.split(kRootGroup); }
  fs.put("blobs/first/data");
  fs.fill_slot_of("/box/blobs");
  for (int i = 0; i < 30; ++i) fs.put(fmt::format("blobs/{}/data", i));
  fs.split(fs.owner_of(fs.slot_at("/box/blobs")));
  const uint64_t rounds = fs.lock_rounds;
  for (int i = 0; i < 30; ++i) fs.erase(fmt::format("blobs/{}/data", i));
  CHECK_EQ(fs.lock_rounds, rounds);
  fs.check();
}

TEST_CASE("a folder with large siblings leaves a full slot") {
  GrownBucket fs;
  for (int i = 0; i < 300; ++i) fs.put(fmt::format("days/1/{}", i));
  fs.fill_slot_of("/box/days");
  fs.put("days/2/0");
  CHECK_NE(fs.slot_at("/box/days/2"), fs.slot_at("/box/days"));
}

TEST_CASE("a deletion in a striped folder asks no other group whether the folder is empty") {
  GrownBucket fs;
  for (int i = 0; i < 20; ++i) fs.put(fmt::format("flat/old{}", i));
  fs.split(kRootGroup, 10);
  for (int i = 0; i < 20; ++i) fs.put(fmt::format("flat/new{}", i));
  const uint64_t rounds = fs.lock_rounds;
  for (int i = 0; i < 20; ++i) fs.erase(fmt::format("flat/new{}", i));
  CHECK_EQ(fs.lock_rounds, rounds);
  for (int i = 0; i < 20; ++i) fs.erase(fmt::format("flat/old{}", i));
  CHECK_FALSE(fs.read(StatQuery{"/box/flat"}));
  fs.check();
}

// Folders from before the first split and cluster version 14 have hashed slots, so the levels of a
// key belong to different groups.
uint64_t rounds_to_delete_and_put(size_t levels, uint32_t version, bool versioned) {
  GroupsFixture fs(version);
  CreateBucket bucket{.name = "box"};
  if (versioned) bucket.labels = {{LabelKind::kXattr, std::string(kVersioningLabel), "Enabled"}};
  REQUIRE(fs.ask(bucket));
  std::string key;
  for (size_t i = 0; i < levels; ++i) key += "a/";
  const ObjectName name{{"box"}, key + "b"};
  const PutInline put{.content = "x", .object = ObjectWrite{name}};
  REQUIRE(fs.ask(put));
  fs.split(fs.split(kRootGroup));
  fs.split(kRootGroup);
  REQUIRE(fs.ask(DeleteObject{name}));
  CHECK_FALSE(fs.read(StatQuery{"/box/a"}));
  REQUIRE(fs.ask(put));
  const uint64_t rounds = fs.lock_rounds;
  CHECK(fs.read(StatQuery{"/box/" + name.key}));
  fs.check();
  return rounds;
}

TEST_CASE("the folders of a deep key are pruned and revived in few rounds") {
  for (const uint32_t version : {kLocalGroupsVersion - 1, kLatestClusterVersion}) {
    for (const bool versioned : {false, true}) {
      CAPTURE(version);
      CAPTURE(versioned);
      CHECK_LT(rounds_to_delete_and_put(100, version, versioned), 80);
    }
  }
}

}  // namespace
}  // namespace dogfs::metadata
