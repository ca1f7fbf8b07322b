#include <set>

#include "core/namespace/api/trash_order.h"
#include "core/namespace/partition/alone.h"
#include "core/namespace/store/groups/packing.h"

#include "tests/core/namespace/cluster_fixture.h"
#include "tests/core/namespace/groups/groups_fixture.h"

#include "tests/doctest.h"

namespace dogfs::metadata {
namespace {

// Two metadata groups, and a directory that spans both, with a file in each group.
class TwoGroups : public GroupsFixture {
 public:
  TwoGroups() : upper(split(kRootGroup)) {
    REQUIRE(ask(MakeDirectory{.path = "/t"}));
    for (int i = 0; i < 64 && file_in.size() < 2; ++i) {
      const std::string path = fmt::format("/t/f{}", i);
      REQUIRE(ask(PutInline{.path = path, .content = "bytes"}));
      file_in[owner_of(slot_of(handle(path).file))] = path;
    }
    REQUIRE_EQ(file_in.size(), 2u);
  }

  FileHandle handle(const std::string& path) {
    const auto found = std::get<Attributes>(read(StatQuery{path}).value());
    return {found.home, found.id};
  }
  const Tables& tables(GroupId group) const { return groups.at(group).tables(); }
  uint64_t rows_digest(GroupId group) const { return tables(group).local().tree().digest(); }
  Response lock_rows(GroupId group, const TransactionId& id, LockSet claim) {
    return step(group, LockRows{id, tables(group).local().slots(), std::move(claim)});
  }
  bool read_waits(GroupId group, const std::string& path) const {
    const auto conflict =
        read_in_single_group(tables(group), [&] { std::ignore = groups.at(group).stat(path); });
    return conflict && conflict->locked;
  }

  const GroupId upper;
  std::map<GroupId, std::string> file_in;
};

bool met_a_lock(const Response& response) { return response == Reply(Unfinished{.locked = true}); }
bool was_done(const Response& response) { return response == Reply(Done{}); }

constexpr TransactionId kOneTransaction{GroupId(0), Term(9), 1};
constexpr TransactionId kAnotherTransaction{GroupId(0), Term(9), 2};

TEST_CASE("a quota holds in a group that owns fewer directories than the path is deep") {
  GroupsFixture fs;
  const std::string deep = "/a/b/c/d/e/f/g/h";
  REQUIRE(fs.ask(MakeDirectory{.path = deep, .parents = true}));
  REQUIRE(fs.ask(SetQuota{.path = "/a", .quota = {.bytes = 4}}));
  const GroupId upper = fs.split(kRootGroup);
  fs.split(kRootGroup);
  fs.split(upper);
  const Response put = fs.ask(PutInline{.path = deep + "/file", .content = "bytes"});
  REQUIRE_FALSE(put.has_value());
  CHECK(put.error().is(Code::kNoSpace));
}

TEST_CASE("the trash lists removals in their order, whichever group decided them") {
  TwoGroups fs;
  REQUIRE(fs.ask(SetTrash{.seconds = 1000}));
  // Puts the second group's log index and trash clock ahead of the root group's.
  for (int i = 0; i < 40; ++i) REQUIRE(was_done(fs.step(fs.upper, FollowRoot{})));
  REQUIRE(fs.apply(fs.upper, {.operation = AdvanceTrash{0, 20}}));
  REQUIRE(fs.ask(Remove{.path = fs.file_in.at(fs.upper)}));
  REQUIRE(fs.ask(Remove{.path = fs.file_in.at(kRootGroup)}));
  const auto trash = std::get<Listing>(fs.read(ListQuery{.path = "/.trash", .limit = 9}).value());
  REQUIRE_EQ(trash.entries.size(), 2u);
  CHECK_EQ(trash.entries.front().attributes.removed->path, fs.file_in.at(fs.upper));
  CHECK(removed_before(trash.entries.front().name, trash.entries.back().name));
}

TEST_CASE("a shared lock stops writers, and an exclusive lock stops readers, too") {
  TwoGroups fs;
  const std::string path = fs.file_in.at(fs.upper);
  const KeySet row{{KeyInterval::of(key::file(fs.handle(path)))}};
  const Command cut = fs.request_to(fs.upper, Truncate{.path = path, .length = 1});

  REQUIRE(was_done(fs.lock_rows(fs.upper, kOneTransaction, {.shared = row})));
  CHECK_FALSE(fs.read_waits(fs.upper, path));
  CHECK(met_a_lock(fs.apply(fs.upper, cut)));
  CHECK(met_a_lock(fs.lock_rows(fs.upper, kAnotherTransaction, {.exclusive = row})));
  CHECK_EQ(fs.groups.at(fs.upper).stat(path)->length, 5u);

  REQUIRE(was_done(fs.lock_rows(fs.upper, kOneTransaction, {.exclusive = row})));
  CHECK(fs.read_waits(fs.upper, path));
  CHECK(met_a_lock(fs.apply(fs.upper, cut)));
  CHECK(met_a_lock(fs.lock_rows(fs.upper, kAnotherTransaction, {.shared = row})));
  CHECK(met_a_lock(fs.step(fs.upper, SplitGroup{Slot(50'000)})));

  // After the unlock the same request succeeds: the session did not cache its blocked attempts.
  REQUIRE(was_done(fs.step(fs.upper, UnlockRows{kOneTransaction})));
  CHECK_FALSE(fs.read_waits(fs.upper, path));
  CHECK(was_done(fs.apply(fs.upper, cut)));
  CHECK_EQ(fs.groups.at(fs.upper).stat(path)->length, 1u);
  fs.check();
}

TEST_CASE("no transaction gets the copy of a new row before the outcome that makes it") {
  TwoGroups fs;
  REQUIRE(fs.ask(MakeDirectory{.path = "/.users"}));
  fs.delays_outcomes = true;
  std::string row;
  SUBCASE("a file") {
    REQUIRE(fs.ask(PutInline{.path = "/.users/ada", .content = "bytes"}));
    const auto file = fs.groups.at(fs.last_asked).stat("/.users/ada").value();
    row = key::file({file.home, file.id});
  }
  SUBCASE("a directory") {
    REQUIRE(fs.ask(MakeDirectory{.path = "/shared"}));
    row = key::directory(fs.groups.at(fs.last_asked).stat("/shared")->id);
  }
  const GroupId participant = fs.last_asked == kRootGroup ? fs.upper : kRootGroup;
  REQUIRE_FALSE(fs.tables(participant).local().tree().find(row));
  CHECK(met_a_lock(
      fs.lock_rows(participant, kAnotherTransaction, {.exclusive = {{KeyInterval::of(row)}}})));
}

TEST_CASE("a late copy of a request for locks does not get an outcome installed twice") {
  TwoGroups fs;
  const std::string from = fs.file_in.at(kRootGroup);
  const std::string to = fs.file_in.at(fs.upper);
  REQUIRE(fs.ask(Rename{.from = from, .to = to}));
  const TransactionId renaming = fs.last_transaction;
  REQUIRE_EQ(fs.last_outcomes.size(), 1u);
  const CommittedWrites installed = fs.last_outcomes.front();
  for (const std::string& path : {from, to})
    REQUIRE(fs.ask(PutInline{.path = path, .content = "newer"}));

  LockSet claim;
  for (const RowWrite& write : installed.writes) claim.exclusive.add({KeyInterval::of(write.key)});
  const uint64_t before = fs.rows_digest(installed.group);
  REQUIRE(was_done(fs.lock_rows(installed.group, renaming, claim)));
  for (int copy = 0; copy < 2; ++copy) {
    CHECK(was_done(fs.step(installed.group, UnlockRows{renaming, installed})));
    CHECK_EQ(fs.rows_digest(installed.group), before);
  }
  fs.check();
}

TEST_CASE("a group's session takes no request that is older than the session") {
  TwoGroups fs;
  const std::string path = fs.file_in.at(fs.upper);
  const Command old = fs.request_to(fs.upper, Remove{.path = path});
  REQUIRE(was_done(fs.apply(fs.upper, old)));
  const Epoch epoch = fs.tables(fs.upper).local().leases().session(fs.client)->epoch;
  REQUIRE(was_done(fs.lead(fs.upper, ExpireSession{fs.client, epoch})));
  CHECK_EQ(outcome(fs.apply(fs.upper, old)), "unknown");

  Command fresh = fs.request_to(fs.upper, PutInline{.path = path, .content = "new"});
  fresh.acknowledged_below = {};  // the client still waits for the old request
  REQUIRE(was_done(fs.apply(fs.upper, fresh)));
  CHECK_EQ(outcome(fs.apply(fs.upper, old)), "unknown");
  CHECK(fs.read(StatQuery{path}).has_value());
}

TEST_CASE("behind a request that waits, a group keeps only the unsettled answers") {
  TwoGroups fs;
  const std::string path = fs.file_in.at(fs.upper);
  const Command waiting = fs.request_to(fs.upper, Remove{.path = path});
  Command doubtful = fs.request_to(fs.upper, Remove{.path = path});
  doubtful.acknowledged_below = waiting.request;
  REQUIRE(was_done(fs.apply(fs.upper, doubtful)));
  for (size_t i = 0; i < 2 * limits::kSessionResultsMax; ++i) {
    Command later = fs.request_to(fs.upper, PutInline{.path = path, .content = "new"});
    later.acknowledged_below = waiting.request;
    later.route->unsettled = {waiting.request.value, doubtful.request.value, later.request.value};
    REQUIRE(was_done(fs.apply(fs.upper, later)));
  }
  CHECK(was_done(fs.apply(fs.upper, doubtful)));
  CHECK(fs.read(StatQuery{path}).has_value());
  CHECK(was_done(fs.apply(fs.upper, waiting)));
  CHECK_FALSE(fs.read(StatQuery{path}).has_value());
  fs.check();
}

TEST_CASE("a partitioned cluster refuses the commands of a client that knows no groups") {
  TwoGroups fs;
  for (const auto& [group, path] : fs.file_in) {
    Command command = fs.request_to(group, Remove{.path = path});
    command.route.reset();
    CHECK_EQ(outcome(fs.apply(group, command)), "unsupported");
    CHECK(fs.read(StatQuery{path}).has_value());
  }
}

// Returns every non-empty truncation, a copy with an extra byte, and one with another format.
std::vector<std::string> damaged_copies(const std::string& bytes) {
  std::vector<std::string> out{bytes + 'x', '\x7f' + bytes.substr(1)};
  for (size_t size = 1; size < bytes.size(); ++size) out.push_back(bytes.substr(0, size));
  return out;
}

TEST_CASE("a damaged step of a group is refused and changes nothing") {
  TwoGroups fs;
  const SlotRange slots = fs.tables(fs.upper).local().slots();
  const LockSet claim{.exclusive = {{{"a", "b"}}}};
  REQUIRE(was_done(fs.lock_rows(fs.upper, kOneTransaction, claim)));
  const LogIndex since = fs.groups.at(fs.upper).applied();
  const uint64_t before = fs.rows_digest(fs.upper);
  const auto unlock_with = [&](RowWrite write) {
    return UnlockRows{kOneTransaction, CommittedWrites{fs.upper, since, 0, {std::move(write)}}};
  };
  const GroupStep bad_key = unlock_with({"no key", "value"});
  const GroupStep bad_row = unlock_with({key::directory(kRootDirectory), "no row"});
  const GroupStep bad_node = FollowRoot{Incarnation(1), {"no node"}};
  for (const GroupStep& step : {bad_key, bad_row, bad_node})
    CHECK_FALSE(fs.step(fs.upper, step).has_value());
  for (const GroupStep& step : std::vector<GroupStep>{
           LockRows{kAnotherTransaction, slots, claim}, bad_key, ForgetDecision{kOneTransaction},
           SplitGroup{Slot(50'000)}, ConfirmSplit{fs.upper}, bad_node, SetAutomatic{true}}) {
    for (const std::string& bytes : damaged_copies(pack(step)))
      CHECK_FALSE(fs.lead(fs.upper, StepGroup{bytes}).has_value());
  }
  CHECK_EQ(fs.rows_digest(fs.upper), before);
}

TEST_CASE("a command with a damaged transaction is refused") {
  TwoGroups fs;
  const std::string path = fs.file_in.at(kRootGroup);
  const ReadSet read_sets{.slots = fs.tables(fs.upper).local().slots(),
                          .rows = {{key::directory(kRootDirectory), "no row"}}};
  const std::string bad_row = pack(Transaction{kOneTransaction, LogIndex(1), {read_sets}});
  std::vector<std::string> damaged =
      damaged_copies(pack(Transaction{kOneTransaction, LogIndex(1)}));
  damaged.push_back(bad_row);
  for (const std::string& bytes : damaged) {
    Command command = fs.request_to(kRootGroup, Remove{.path = path});
    command.transaction = bytes;
    CHECK_FALSE(fs.apply(kRootGroup, command).has_value());
  }
  CHECK(fs.read(StatQuery{path}).has_value());
  fs.check();
}

TEST_CASE("the rounds of a listing do not grow with the levels of a key") {
  const auto rounds_for = [](size_t levels) {
    GroupsFixture fs;
    fs.split(kRootGroup);
    REQUIRE(fs.ask(CreateBucket{.name = "deep", .labels = {}}));
    for (char top = 'a'; top < 'i'; ++top) {
      std::string path = fmt::format("/deep/{}", top);
      for (size_t i = 0; i < levels; ++i) path += "/d";
      REQUIRE(fs.ask(MakeDirectory{.path = path, .parents = true}));
    }
    fs.lock_rounds = 0;
    REQUIRE(fs.read(ObjectsQuery{.bucket = {.name = "deep"}, .range = {}}));
    return fs.lock_rounds;
  };
  CHECK_EQ(rounds_for(100), rounds_for(10));
}

TEST_CASE("the rounds of a rename do not grow with the levels of its paths") {
  const auto rounds_for = [](size_t levels) {
    TwoGroups fs;
    std::vector<std::string> paths;
    for (auto [group, path] : fs.file_in) {
      REQUIRE(fs.ask(Remove{.path = path}));
      for (size_t i = 0; i < levels; ++i) path += "/d";
      REQUIRE(fs.ask(MakeDirectory{.path = path, .parents = true}));
      paths.push_back(path + "/file");
    }
    REQUIRE(fs.ask(PutInline{.path = paths[0], .content = "bytes"}));
    fs.lock_rounds = 0;
    REQUIRE(fs.ask(Rename{.from = paths[0], .to = paths[1]}));
    return fs.lock_rounds;
  };
  CHECK_EQ(rounds_for(100), rounds_for(20));
}

TEST_CASE("after a split no group orders the shards of the other half deleted") {
  GroupsFixture fs;
  std::vector<PlacedBlock> blocks;
  for (int i = 0; i < 16; ++i) {
    const std::string path = fmt::format("/d{}/f", i);
    REQUIRE(fs.ask(MakeDirectory{.path = fmt::format("/d{}", i)}));
    const auto upload = std::get<UploadStarted>(fs.ask(StartUpload{.path = path}).value());
    const Reply placed = fs.ask(AllocateBlocks{upload.file, upload.epoch, 0, {1000}}).value();
    blocks.push_back(std::get<BlocksAllocated>(placed).blocks.at(0));
    REQUIRE(fs.ask(
        CommitBlocks{upload.file, upload.epoch, {ClusterFixture::committed(blocks.back(), 6)}}));
    REQUIRE(
        fs.ask(Publish{.file = upload.file, .epoch = upload.epoch, .path = path, .length = 1000}));
  }
  fs.split(kRootGroup);
  std::set<GroupId> owners;
  for (const PlacedBlock& block : blocks) {
    const GroupId owner = fs.owner_of(slot_of(block.block));
    owners.insert(owner);
    const auto ordered = [&](GroupId group, NodeId node) {
      const StrayShard shard{.block = block.block, .index = 0, .generation = block.generation};
      return std::get<StraysOrdered>(fs.lead(group, OrderStrays{node, {shard}}).value()).shards;
    };
    for (const auto& [group, machine] : fs.groups)
      CHECK(ordered(group, block.shards.at(0).node).empty());
    CHECK_EQ(ordered(owner, block.shards.at(1).node).size(), 1u);
  }
  CHECK_EQ(owners.size(), 2u);
}

}  // namespace
}  // namespace dogfs::metadata
