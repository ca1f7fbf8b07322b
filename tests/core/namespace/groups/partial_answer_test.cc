// Compares listings and sums merged from the groups' partial answers with those of one state.

#include "core/namespace/partition/partial_answer.h"

#include "core/base/random.h"
#include "core/namespace/api/objects/labels.h"
#include "core/namespace/partition/own_view.h"
#include "core/namespace/store/tables.h"

#include "tests/core/namespace/groups/groups_fixture.h"

#include "tests/doctest.h"

namespace dogfs::metadata {
namespace {

constexpr uint64_t kShareSeeds = 8;

ObjectName in_box(std::string key) { return {.bucket = {"box"}, .key = std::move(key)}; }

void put_in_box(GroupsFixture& fs, std::string key) {
  REQUIRE(fs.ask(PutInline{.content = "x", .object = ObjectWrite{in_box(std::move(key))}}));
}

void split_in_four(GroupsFixture& fs) {
  fs.split(fs.split(kRootGroup, 1000));
  fs.split(kRootGroup);
}

// Few letters, so that keys are also directories, and "-" sorts between a name and its slash.
std::string generate_random_key(Random& random) {
  constexpr std::string_view kParts[] = {"a", "b", "c", "a-", "d", ""};
  std::string key(kParts[random.below(std::size(kParts) - 1)]);
  for (uint64_t levels = random.below(3); levels > 0; --levels)
    key.append("/").append(kParts[random.below(std::size(kParts))]);
  return random.chance(1, 2) ? key : key + fmt::to_string(random.below(90));
}

void change_box(GroupsFixture& fs, Random& random, int changes) {
  for (; changes > 0; --changes) {
    const std::string key = generate_random_key(random);
    const uint64_t choice = random.below(20);
    if (choice == 0)
      std::ignore = fs.ask(MakeDirectory{.path = "/box/" + key, .parents = true});
    else if (choice == 1)
      std::ignore =
          fs.ask(Rename{.from = "/box/" + key, .to = "/box/" + generate_random_key(random)});
    else if (choice < 5)
      REQUIRE(fs.ask(DeleteObject{in_box(key)}));
    else
      put_in_box(fs, key);
  }
}

void compare_pages(GroupsFixture& fs, const StateMachine& whole, ObjectsQuery query) {
  for (bool more = true; more;) {
    INFO(fmt::format("prefix {:?}, delimiter {:?}, after {:?} {:?}, limit {}, versions {}",
                     query.range.prefix, query.range.delimiter, query.range.after,
                     query.range.after_id, query.range.limit, query.versions));
    const auto expected = std::get<KeyListing>(whole.answer(query).value());
    REQUIRE(std::get<KeyListing>(fs.read(query).value()) == expected);
    more = expected.more;
    query.range.after = expected.last;
    query.range.after_id = expected.last_id;
  }
}

void compare_names(GroupsFixture& fs, const StateMachine& whole, ListQuery query) {
  for (bool more = true; more;) {
    const auto expected = std::get<Listing>(whole.answer(query).value());
    REQUIRE(std::get<Listing>(fs.read(query).value()) == expected);
    more = expected.more;
    if (more) query.after = expected.entries.back().name;
  }
}

TEST_CASE("merged pages and sums equal those of the joined state" * doctest::test_suite("slow")) {
  for (uint64_t seed = 1; seed <= kShareSeeds; ++seed) {
    CAPTURE(seed);
    Random random(seed);
    // Even seeds use the oldest version with groups, where a split leaves most directories shared.
    GroupsFixture fs(seed % 2 == 0 ? kGroupsVersion : kLatestClusterVersion);
    const bool early = seed % 4 == 1;
    if (early) split_in_four(fs);
    REQUIRE(fs.ask(CreateBucket{"box", {}}));
    change_box(fs, random, 100);
    if (seed > kShareSeeds / 2)
      REQUIRE(fs.ask(
          ChangeBucket{{"box"}, {{LabelKind::kXattr, std::string(kVersioningLabel), "Enabled"}}}));
    for (int i = 0; i < 70; ++i)
      put_in_box(fs, fmt::format("{}/large/{}", i % 2 == 0 ? "b" : "e", i));
    change_box(fs, random, 100);
    if (!early) split_in_four(fs);
    REQUIRE(fs.lead(kRootGroup, SetClusterVersion{kLatestClusterVersion}));
    for (const auto& [group, machine] : fs.groups)
      while (machine.old_versions_pending()) REQUIRE(fs.lead(group, MoveVersions{10}));
    change_box(fs, random, 100);
    fs.check();

    const StateMachine whole = fs.joined();
    for (const uint32_t limit : {3U, 40U, 1000U}) {
      for (const char* prefix : {"", "a", "b/", "a/b/", "none/"})
        for (const char* delimiter : {"", "/"})
          compare_pages(fs, whole,
                        {{"box"}, {prefix, delimiter, "", "", limit}, random.chance(1, 2)});
      compare_names(fs, whole, {.path = "/box", .limit = limit});
    }
    for (const char* path : {"/", "/box", "/box/e"})
      CHECK(fs.read(UseQuery{path}) == whole.answer(UseQuery{path}));
    CHECK_GT(fs.shares, 100u);
  }
}

class StripedBox : public GroupsFixture {
 public:
  StripedBox() {
    split_in_four(*this);
    REQUIRE(ask(CreateBucket{"box", {}}));
    for (int i = 0; i < 40; ++i) put_in_box(*this, fmt::format("{:02}/key", i));
  }

  // Whether any group's partial answer to the query has changed since these indexes.
  bool has_changed(const Query& query, const std::map<GroupId, LogIndex>& since) const {
    return std::ranges::any_of(groups, [&](const auto& group) {
      const auto answer = [&] { std::ignore = group.second.answer(query); };
      return read_local_rows(group.second.tables(), {.since = since.at(group.first)}, answer)
          .has_value();
    });
  }
  std::map<GroupId, LogIndex> mark() const {
    std::map<GroupId, LogIndex> applied;
    for (const auto& [group, machine] : groups) {
      REQUIRE(machine.tables().store().journal().covers(machine.applied()));
      applied[group] = machine.applied();
    }
    return applied;
  }
};

TEST_CASE("a prefix within one group asks one group, and no listing locks a row") {
  StripedBox fs;
  const uint64_t rounds = fs.lock_rounds;
  CHECK_EQ(std::get<KeyListing>(fs.read(ObjectsQuery{{"box"}, {"07/"}}).value()).objects.size(),
           1u);
  CHECK_EQ(fs.shares, 1u);
  CHECK_EQ(std::get<KeyListing>(fs.read(ObjectsQuery{{"box"}, {"", "/"}}).value()).prefixes.size(),
           40u);
  CHECK_EQ(fs.shares, 5u);
  CHECK_EQ(fs.lock_rounds, rounds);
}

TEST_CASE("a share knows of a change in its range, even of one that was undone") {
  StripedBox fs;
  const ObjectsQuery first_keys{{"box"}, {"0"}};
  const ObjectsQuery folders{{"box"}, {"3", "/"}};
  put_in_box(fs, "39/next");  // absorbs the listing's look-ahead of one name
  const auto since = fs.mark();
  put_in_box(fs, "39/other");
  CHECK_FALSE(fs.has_changed(first_keys, since));
  CHECK_FALSE(fs.has_changed(folders, since));
  CHECK_FALSE(fs.has_changed(UseQuery{"/box/01"}, since));
  CHECK(fs.has_changed(UseQuery{"/box"}, since));
  put_in_box(fs, "05/other");
  REQUIRE(fs.ask(DeleteObject{in_box("05/other")}));
  CHECK(fs.has_changed(first_keys, since));
}

TEST_CASE("a journal does not vouch for writes that it has dropped") {
  ChangeJournal journal;
  journal.advance(LogIndex(5));
  CHECK_FALSE(journal.covers(LogIndex(4)));
  CHECK_FALSE(journal.covers(LogIndex(6)));
  LogIndex index(5);
  for (int i = 0; i < 20'000; ++i) {
    journal.advance(index = index.next());
    journal.note(fmt::format("{:05}", i));
    // A read that began 3,000 writes ago still finds the oldest of them.
    if (i < 3000 || i % 500 != 0) continue;
    const LogIndex since(index.value - 3000);
    REQUIRE(journal.covers(since));
    CHECK(journal.changed(fmt::format("{:05}", i - 2999), fmt::format("{:05}", i - 2998), since));
    CHECK_FALSE(journal.changed("", fmt::format("{:05}", i - 2999), since));
  }
  CHECK_FALSE(journal.covers(LogIndex(5)));
}

}  // namespace
}  // namespace dogfs::metadata
