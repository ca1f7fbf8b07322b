// Tests the work that each metadata group does locally: for quotas, the trash and tree removals.

#include "core/namespace/api/objects/labels.h"
#include "core/namespace/api/trash_order.h"
#include "core/namespace/api/users_directory.h"
#include "core/namespace/store/tables.h"

#include "tests/core/namespace/groups/groups_fixture.h"

#include "tests/doctest.h"

namespace dogfs::metadata {
namespace {

// Four metadata groups, and the directory /top, whose entries are spread over all of them.
class FourGroups : public GroupsFixture {
 public:
  explicit FourGroups(uint32_t version = kLatestClusterVersion) : GroupsFixture(version) {
    split(split(kRootGroup));
    split(kRootGroup);
    REQUIRE(ask(MakeDirectory{.path = "/top"}));
  }

  static std::string file(int number) { return fmt::format("/top/f{}", number); }
  Response put(int number) { return ask(PutInline{.path = file(number), .content = "bytes"}); }
  void fill(int files) {
    for (int i = 0; i < files; ++i) REQUIRE(put(i));
  }
  void upgrade() { REQUIRE(lead(kRootGroup, SetClusterVersion{kLatestClusterVersion})); }
  GroupId group_of(const std::string& path) {
    return owner_of(slot_of(std::get<Attributes>(read(StatQuery{path}).value()).id));
  }
  std::vector<ListEntry> trash() {
    return std::get<Listing>(read(ListQuery{.path = "/.trash", .limit = 1000}).value()).entries;
  }
};

TEST_CASE("a quota on a striped directory is exact, and few writes are transactions") {
  for (const uint32_t version : {kGroupsVersion, kLatestClusterVersion}) {
    FourGroups fs(version);
    REQUIRE(fs.ask(SetQuota{"/top", {.entries = 400}}));
    fs.upgrade();
    const uint64_t before = fs.joint_writes;
    fs.fill(400);
    fs.check();
    CHECK_LT(fs.joint_writes - before, 20u);
    CHECK(fs.put(400).error().is(Code::kNoSpace));
    CHECK(fs.put(7));
    REQUIRE(fs.ask(Remove{.path = FourGroups::file(7)}));
    CHECK(fs.put(401));
    CHECK(fs.put(402).error().is(Code::kNoSpace));
  }
}

TEST_CASE("credits follow a lowered quota, a split and a removal") {
  FourGroups fs;
  REQUIRE(fs.ask(SetQuota{"/top", {.bytes = 1000}}));
  fs.split(kRootGroup);
  fs.check();
  REQUIRE(fs.ask(SetQuota{"/top", {.bytes = 12}}));
  fs.fill(2);
  CHECK(fs.put(2).error().is(Code::kNoSpace));
  REQUIRE(fs.ask(SetQuota{"/top", {.bytes = 1000}}));
  for (int i = 0; i < 2; ++i) REQUIRE(fs.ask(Remove{.path = FourGroups::file(i)}));
  REQUIRE(fs.ask(Remove{.path = "/top"}));
  fs.check();
}

TEST_CASE("each group fills and empties its own trash, also one from before the upgrade") {
  FourGroups fs(kGroupsVersion);
  REQUIRE(fs.ask(SetTrash{.seconds = 100}));
  fs.fill(40);
  for (int i = 0; i < 5; ++i) REQUIRE(fs.ask(Remove{.path = FourGroups::file(i)}));
  fs.upgrade();
  REQUIRE(fs.ask(Remove{.path = FourGroups::file(5)}));
  const uint64_t rounds = fs.lock_rounds;
  for (int i = 6; i < 40; ++i) REQUIRE(fs.ask(Remove{.path = FourGroups::file(i)}));
  const ListEntry last = fs.trash().back();
  REQUIRE(fs.ask(Rename{.from = "/.trash/" + last.name, .to = last.attributes.removed->path}));
  CHECK_EQ(fs.lock_rounds, rounds);
  CHECK_EQ(fs.trash().size(), 39u);
  fs.check();
  for (const auto& [group, machine] : fs.groups) REQUIRE(fs.lead(group, AdvanceTrash{0, 99}));
  CHECK_EQ(fs.trash().size(), 39u);
  for (const auto& [group, machine] : fs.groups) REQUIRE(fs.lead(group, AdvanceTrash{99, 100}));
  CHECK(fs.trash().empty());
  fs.check();
}

TEST_CASE("the root group makes the trash before the first removal") {
  FourGroups fs;
  fs.fill(8);
  REQUIRE(fs.ask(SetTrash{.seconds = 100}));
  REQUIRE(fs.lead(kRootGroup, AdvanceTrash{0, 0}));
  const uint64_t rounds = fs.lock_rounds;
  for (int i = 0; i < 8; ++i) REQUIRE(fs.ask(Remove{.path = FourGroups::file(i)}));
  CHECK_EQ(fs.lock_rounds, rounds);
  fs.check();
}

TEST_CASE("a tree that was removed before the first split is taken apart after it") {
  GroupsFixture fs;
  for (int i = 0; i < 12; ++i)
    REQUIRE(fs.ask(MakeDirectory{.path = fmt::format("/t{}/d{}", i % 4, i), .parents = true}));
  for (int i = 0; i < 4; ++i)
    REQUIRE(fs.ask(Remove{.path = fmt::format("/t{}", i), .recursive = true}));
  fs.split(fs.split(kRootGroup));
  for (int round = 0; round < 20; ++round)
    for (const auto& [group, machine] : fs.groups)
      if (machine.removal_pending()) REQUIRE(fs.lead(group, RemoveStep{16}));
  fs.check();
  CHECK_EQ(fs.joined().counters().directories, 1u);
}

TEST_CASE("the list of disabled users stays while it has entries") {
  FourGroups fs;
  const std::string list(kDisabledUsersFile);
  REQUIRE(fs.ask(PutInline{.path = list,
                           .attributes = {.labels = {{LabelKind::kXattr, "list", "[keys/a]"}}}}));
  CHECK(fs.ask(Remove{.path = list}).error().is(Code::kPrecondition));
  CHECK(fs.ask(Rename{.from = list, .to = "/other"}).error().is(Code::kPrecondition));
  REQUIRE(fs.ask(SetAttributes{.path = list, .labels = {{LabelKind::kXattr, "list", ""}}}));
  CHECK(fs.ask(Remove{.path = list}));
}

TEST_CASE("the removals of one path keep their order when the path changes its group") {
  FourGroups fs;
  REQUIRE(fs.ask(SetTrash{.seconds = 1000}));
  REQUIRE(fs.ask(MakeDirectory{.path = "/top/here"}));
  const GroupId first = fs.group_of("/top/here");
  std::string other;
  for (int i = 0; other.empty() || fs.group_of(other) == first; ++i)
    REQUIRE(fs.ask(MakeDirectory{.path = other = fmt::format("/top/d{}", i)}));
  const auto put_and_remove = [&](const char* content) {
    REQUIRE(fs.ask(PutInline{.path = "/top/here/file", .content = content}));
    REQUIRE(fs.ask(Remove{.path = "/top/here/file"}));
  };
  put_and_remove("1");
  REQUIRE(fs.lead(first, AdvanceTrash{0, 20}));
  put_and_remove("22");
  REQUIRE(fs.ask(Rename{.from = other, .to = "/top/here"}));
  put_and_remove("333");
  auto removed = fs.trash();
  std::ranges::sort(removed, removed_before, &ListEntry::name);
  REQUIRE_EQ(removed.size(), 3u);
  for (size_t i = 0; i < removed.size(); ++i) CHECK_EQ(removed[i].attributes.length, i + 1);
}

TEST_CASE("each group takes its own part of a removed tree apart") {
  FourGroups fs;
  fs.fill(200);
  for (int i = 0; i < 20; ++i)
    REQUIRE(fs.ask(MakeDirectory{.path = fmt::format("/top/d{}/below", i), .parents = true}));
  REQUIRE(fs.ask(Remove{.path = "/top", .recursive = true}));
  const uint64_t before = fs.joint_writes;
  for (int round = 0; round < 20; ++round) {
    for (const auto& [group, machine] : fs.groups)
      if (machine.removal_pending()) REQUIRE(fs.lead(group, RemoveStep{16}));
    fs.check();
  }
  CHECK_EQ(fs.joint_writes - before, 1u);
  CHECK_EQ(fs.joined().counters().files, 0u);
  CHECK_EQ(fs.joined().counters().directories, 1u);
}

TEST_CASE("a bucket with versions from before the upgrade stops asking for old versions") {
  FourGroups fs(kGroupsVersion);
  REQUIRE(
      fs.ask(CreateBucket{"box", {{LabelKind::kXattr, std::string(kVersioningLabel), "Enabled"}}}));
  fs.upgrade();
  for (const auto& [group, machine] : fs.groups)
    while (machine.old_versions_pending()) REQUIRE(fs.lead(group, MoveVersions{10}));
  const uint64_t rounds = fs.lock_rounds;
  for (int i = 0; i < 20; ++i) {
    const ObjectName name{{"box"}, fmt::to_string(i % 10)};
    REQUIRE(fs.ask(PutInline{.content = "x", .object = ObjectWrite{name}}));
    CHECK(std::get<ObjectFound>(fs.read(ObjectQuery{name}).value()).object);
  }
  CHECK_EQ(fs.lock_rounds, rounds);
  // The groups must notice a manually created directory of old-format versions.
  REQUIRE(fs.ask(MakeDirectory{.path = "/top/%s3-versions"}));
  fs.check();
}

// A rename between two groups that the coordinator has committed, but the other group not applied.
class CutRename : public FourGroups {
 public:
  CutRename() {
    for (int i = 0; in_group.size() < 4 || in_group.begin()->second.size() < 2 ||
                    in_group.rbegin()->second.empty();
         ++i) {
      const std::string path = fmt::format("/top/d{}", i);
      REQUIRE(ask(MakeDirectory{.path = path}));
      in_group[group_of(path)].push_back(path);
    }
    coordinator = in_group.rbegin()->first;
    const std::string from = in_group[coordinator][0] + "/file";
    REQUIRE(ask(PutInline{.path = from, .content = "bytes"}));
    delays_outcomes = true;
    first_asked = coordinator;
    REQUIRE(ask(Rename{.from = from, .to = in_group[kRootGroup][0] + "/file"}));
    transaction = *groups.at(coordinator).tables().local().groups().decisions().begin();
  }

  bool sum_waits(const std::string& path) const {
    const StateMachine& root = groups.at(kRootGroup);
    return read_local_rows(root.tables(), {}, [&] { std::ignore = root.use(path); }).has_value();
  }

  std::map<GroupId, std::vector<std::string>> in_group;
  GroupId coordinator;
  TransactionId transaction;
};

TEST_CASE("a transaction hides only the sums that it changes") {
  CutRename fs;
  CHECK(fs.sum_waits(fs.in_group[kRootGroup][0]));
  CHECK(fs.sum_waits("/top"));
  CHECK_FALSE(fs.sum_waits(fs.in_group[kRootGroup][1]));
}

TEST_CASE("a participant that has dropped its lock refuses the outcome") {
  CutRename fs;
  const CommittedWrites outcome =
      fs.groups.at(fs.coordinator).tables().local().decision(fs.transaction)->outcomes.at(0);
  REQUIRE(fs.step(outcome.group, UnlockRows{fs.transaction}));
  const Response refused = fs.step(outcome.group, UnlockRows{fs.transaction, outcome});
  REQUIRE_FALSE(refused.has_value());
  CHECK(refused.error().is(Code::kCorrupt));
}

}  // namespace
}  // namespace dogfs::metadata
