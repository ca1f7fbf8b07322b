// Tests which changes recall leases on directories. The fixture ends a recalled lease at once.
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <variant>

#include "core/namespace/api/reserved_names.h"
#include "core/namespace/store/tables.h"

#include "tests/core/namespace/groups/random_user.h"
#include "tests/core/namespace/posix/posix_fixture.h"

#include "tests/doctest.h"

namespace dogfs::metadata {
namespace {

constexpr uint64_t kHolderToken = 77;

const DirectoryLeaseIndex& lease_rows_of(const GroupsFixture& fs, InodeId directory) {
  return fs.groups.at(fs.owner_of(slot_of(directory))).tables().local().directory_leases();
}

bool holds_lease(const GroupsFixture& fs, InodeId directory) {
  const DirectoryLeaseIndex& leases = lease_rows_of(fs, directory);
  return leases.row(leases.holder_of(kHolderToken), directory).is_leased;
}

bool take_lease(GroupsFixture& fs, InodeId directory) {
  return holds_lease(fs, directory) ||
         fs.lead(fs.owner_of(slot_of(directory)),
                 GrantDirectoryLease{.token = kHolderToken, .directory = directory});
}

// All that a mount may cache under a lease on one directory.
struct LeasedView {
  InodeFound directory;
  // NOLINTNEXTLINE(readability-redundant-member-init): callers leave the member out
  std::map<std::string, InodeStatus> entries = {};
  bool operator==(const LeasedView&) const = default;
};

LeasedView leased_view_of(GroupsFixture& fs, InodeId id) {
  LeasedView view{
      std::get<InodeFound>(fs.read(InodeQuery{.inode = {{{}, id}, {}}, .labels = true}).value())};
  REQUIRE(view.directory.obstacle == Obstacle::kNone);
  const std::string& path = view.directory.opening.path;
  const auto page =
      std::get<Listing>(fs.read(ListQuery{.path = path, .limit = 1000, .directory = id}).value());
  for (const ListEntry& listed : page.entries) {
    if (is_bookkeeping((path == "/" ? "/" : path + "/") + listed.name)) continue;
    InodeStatus status = *listed.attributes.status;
    status.contents = 0;
    const bool is_covered =
        status.is_directory()
            ? !status.striped && fs.owner_of(slot_of(status.file.file)) == fs.owner_of(slot_of(id))
            : status.file.home == id;
    view.entries[listed.name] = is_covered ? status : InodeStatus{.file = status.file};
  }
  return view;
}

void lease_tree(GroupsFixture& fs, InodeId directory, std::map<InodeId, LeasedView>& views) {
  const LeasedView view = leased_view_of(fs, directory);
  if (take_lease(fs, directory)) views.emplace(directory, view);
  for (const auto& [name, status] : view.entries)
    if (status.is_directory()) lease_tree(fs, status.file.file, views);
}

TEST_CASE("no operation changes a directory under a lease, and a recall changes no outcome") {
  uint64_t kept = 0;
  uint64_t recalled = 0;
  for (uint64_t seed = 1; seed <= seeds_to_run(2); ++seed) {
    CAPTURE(seed);
    Random random(seed);
    GroupsFixture plain;
    GroupsFixture leased;
    for (GroupsFixture* fs : {&plain, &leased}) REQUIRE(fs->ask(EnableMounts{}));
    RandomUser expected(plain);
    RandomUser actual(leased);
    for (int action = 0; action < 140; ++action) {
      std::map<InodeId, LeasedView> views;
      lease_tree(leased, kRootDirectory, views);
      if (seed % 2 == 0 && action % 70 == 30)
        leased.split(leased.owner_of(Slot(static_cast<uint16_t>(random.next()))));
      const uint64_t choice = random.next();
      const std::string said = expected.act(choice);
      CAPTURE(said);
      REQUIRE_EQ(actual.act(choice), said);
      leased.check();
      for (const auto& [directory, view] : views) {
        CAPTURE(view.directory.opening.path);
        const bool is_kept = holds_lease(leased, directory);
        ++(is_kept ? kept : recalled);
        if (is_kept) REQUIRE((leased_view_of(leased, directory) == view));
      }
    }
    CHECK_EQ(actual.describe_state(), expected.describe_state());
  }
  CHECK_GT(recalled, 30);
  CHECK_GT(kept, 2 * recalled);
}

struct LeasedFixture : PosixFixture {
  LeasedFixture() { REQUIRE(take_lease(*this, top)); }
  InodeId make_own(const std::string& path, InodeId parent) {
    return change(CreateEntry{.path = path,
                              .directory = parent,
                              .is_directory = true,
                              .lease_token = kHolderToken})
        .status.file.file;
  }
  InodeId top = status("/top").file.file;
};

TEST_CASE("a holder keeps its leases over its own changes, and its new directories are leased") {
  LeasedFixture fs;
  const InodeId first = fs.make_own("/top/a", fs.top);
  const InodeId second = fs.make_own("/top/b", fs.top);
  fs.change(MoveEntry{.from = "/top/a",
                      .from_directory = fs.top,
                      .to = "/top/b/a",
                      .to_directory = second,
                      .lease_token = kHolderToken});
  fs.restart();
  for (const InodeId directory : {fs.top, first, second}) CHECK(holds_lease(fs, directory));
  fs.must(Remove{.path = "/top/b", .recursive = true});
  CHECK_FALSE(holds_lease(fs, first));
  CHECK_EQ(lease_rows_of(fs, fs.top).row_count(), 0);
}

TEST_CASE("a batch leases each directory that it can, and the homes of files even if removed") {
  LeasedFixture fs;
  for (const char* path : {"/top/a", "/top/gone"}) fs.must(MakeDirectory{.path = path});
  const InodeId kept = fs.status("/top/a").file.file;
  const InodeId gone = fs.create("/top/gone/f").file.home;
  fs.must(Rename{"/top/gone/f", "/top/a/f"});
  fs.must(Remove{.path = "/top/gone", .forever = true});
  fs.finish_removals();
  REQUIRE(
      fs.lead(kRootGroup, GrantDirectoryLease{.token = kHolderToken, .more = {gone, {}, kept}}));
  CHECK(holds_lease(fs, kept));
  CHECK_FALSE(holds_lease(fs, gone));
  REQUIRE(fs.lead(kRootGroup, GrantDirectoryLease{.token = kHolderToken, .homes = {{}, gone}}));
  CHECK(holds_lease(fs, gone));
  fs.write(fs.name("/top/a/f"), 0, "new");
  CHECK_FALSE(holds_lease(fs, gone));
}

TEST_CASE("a lease that ends untold blocks no writer, and is not granted until it is told") {
  LeasedFixture fs;
  const InodeId other = fs.make_own("/top/other", fs.top);
  const Epoch holder = lease_rows_of(fs, fs.top).holder_of(kHolderToken);
  REQUIRE(fs.lead(kRootGroup, EndDirectoryLeases{.untold = {{holder, fs.top}}}));
  fs.create("/top/f");
  fs.restart();
  CHECK(holds_lease(fs, other));
  CHECK(lease_rows_of(fs, fs.top).rows_of(holder).untold.contains(fs.top));
  CHECK_FALSE(take_lease(fs, fs.top));
  REQUIRE(fs.lead(kRootGroup, EndDirectoryLeases{{{holder, fs.top}}}));
  CHECK(take_lease(fs, fs.top));
}

TEST_CASE("a suspended holder keeps its leases, and each suspension names its own entry") {
  LeasedFixture fs;
  const Epoch holder = lease_rows_of(fs, fs.top).holder_of(kHolderToken);
  const auto suspended_by = [&] {
    return lease_rows_of(fs, fs.top).holders().at(holder).suspended_by.value;
  };
  const Epoch unknown(holder.value + 1000);
  REQUIRE(fs.lead(kRootGroup, EndDirectoryLeases{.suspended = holder, .resumed = unknown}));
  const LogIndex first = suspended_by();
  CHECK(first > LogIndex(holder.value));
  CHECK_FALSE(lease_rows_of(fs, fs.top).holders().contains(unknown));
  REQUIRE(take_lease(fs, fs.top));
  fs.restart();
  CHECK(suspended_by() == first);
  CHECK(holds_lease(fs, fs.top));
  REQUIRE(fs.lead(kRootGroup, EndDirectoryLeases{.resumed = holder}));
  CHECK(suspended_by() == LogIndex());
  REQUIRE(fs.lead(kRootGroup, EndDirectoryLeases{.suspended = holder}));
  CHECK(suspended_by() > first);
}

TEST_CASE("a tree stops recalling only when no lease is left in it, and again with a new lease") {
  LeasedFixture fs;
  const InodeId tree = fs.make_own("/top/tree", fs.top);
  const InodeId middle = fs.make_own("/top/tree/middle", tree);
  const InodeId leaf = fs.make_own("/top/tree/middle/leaf", middle);
  const Epoch holder = lease_rows_of(fs, tree).holder_of(kHolderToken);
  const auto is_marked = [&] { return lease_rows_of(fs, tree).row(holder, tree).is_ancestor; };
  REQUIRE(fs.lead(kRootGroup, EndDirectoryLeases{.leases = {{holder, tree}, {holder, middle}},
                                                 .trees = {{holder, tree}}}));
  CHECK(is_marked());
  REQUIRE(fs.lead(kRootGroup,
                  EndDirectoryLeases{.leases = {{holder, leaf}}, .trees = {{holder, tree}}}));
  CHECK_FALSE(is_marked());
  CHECK(holds_lease(fs, fs.top));
  REQUIRE(take_lease(fs, leaf));
  CHECK(is_marked());
}

TEST_CASE("the answer to a write names the nearest quota, and the least room of all above") {
  PosixFixture fs;
  fs.must(MakeDirectory{.path = "/top/inner"});
  const InodeName file = fs.create("/top/inner/f");
  CHECK_FALSE(fs.write(file, 0, "12345").layout.room);
  fs.must(SetQuota{"/top", {.bytes = 100, .entries = {}}});
  fs.must(SetQuota{"/top/inner", {.bytes = 1000, .entries = {}}});
  const WriteLayout layout = fs.write(file, 5, "67890").layout;
  CHECK_EQ(layout.quota, file.directory);
  CHECK_EQ(layout.room.value_or(0), 90);
  fs.restart();
}

TEST_CASE("locks, open files and compaction recall no lease") {
  LeasedFixture fs;
  const InodeName file = fs.create("/top/f");
  for (int i = 0; i < 8; ++i)
    fs.change(fs.writing(file, {.ranges = {{0, 9000}}}, std::string(9000, 'x'),
                         PosixFixture::Via::kPack));
  CHECK_FALSE(holds_lease(fs, fs.top));
  REQUIRE(take_lease(fs, fs.top));
  const FileHandle claim = fs.change(ClaimFile{file}).claim;
  fs.change(LockFile{file.file, {claim.file, 1, true, LockType::kExclusive}});
  CHECK_GT(fs.compact(), 0);
  CHECK(holds_lease(fs, fs.top));
}

TEST_CASE("a directory is not leased while the outcome of a transaction may change it") {
  PosixFixture fs;
  fs.split(kRootGroup);
  std::map<GroupId, std::string> paths;
  for (int number = 0; paths.size() < 2; ++number) {
    const std::string path = "/wide/" + std::to_string(number);
    fs.must(MakeDirectory{.path = path, .parents = true});
    paths[fs.owner_of(slot_of(fs.status(path).file.file))] = path;
  }
  const std::string& from = paths.begin()->second;
  const std::string& to = paths.rbegin()->second;
  const InodeId target = fs.status(to).file.file;
  fs.create(from + "/f");
  REQUIRE(take_lease(fs, target));
  fs.delays_outcomes = true;
  fs.must(Rename{from + "/f", to + "/f"});
  CHECK_FALSE(take_lease(fs, target));
}

}  // namespace
}  // namespace dogfs::metadata
