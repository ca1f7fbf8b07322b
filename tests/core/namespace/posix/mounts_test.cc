// Tests mounts' regained locks, changes that depend on a lock, the list of mounts, and eviction.
#include <utility>
#include <vector>

#include "tests/core/namespace/cluster_fixture.h"
#include "tests/core/namespace/posix/posix_fixture.h"

#include "tests/doctest.h"

namespace dogfs::metadata {
namespace {

// Owner 1 has a shared lock on bytes 10 to 19 of /top/f.
struct LockedFixture : PosixFixture {
  LockedFixture() { change(LockFile{file.file, lock}); }

  FileHandle new_claim() { return change(ClaimFile{file}).claim; }
  ClientId switch_session() {
    return std::exchange(client,
                         std::get<ClientRegistered>(*lead(kRootGroup, RegisterClient{})).client);
  }
  void expire() { REQUIRE(lead(owner_of(slot_of(claim.file)), ExpireLease{claim, kClaimEpoch})); }
  void lock_briefly(LockType type, uint64_t byte) {
    const FileHandle other = new_claim();
    change(LockFile{file.file, {other.file, 1, false, type, byte, byte}});
    must(AbandonUpload{other, kClaimEpoch});
  }
  std::string regain() {
    lock.claim = new_claim().file;
    return verdict_of(ask(RegainLocks{file.file, {claim}, {lock}}));
  }
  bool is_locked() {
    return inspect({.inode = file, .lock = FileLock{.type = LockType::kExclusive}})
        .conflict.has_value();
  }
  LeaseListing listing(LeasesQuery query = {}) {
    return std::get<LeaseListing>(read(query).value());
  }

  InodeName file = create("/top/f");
  FileHandle claim = new_claim();
  FileLock lock{claim.file, 1, false, LockType::kShared, 10, 19};
};

TEST_CASE("an expired lock is regained if no other owner had a lock in its way") {
  LockedFixture fs;
  fs.expire();
  CHECK_FALSE(fs.is_locked());
  fs.lock_briefly(LockType::kShared, 15);
  fs.lock_briefly(LockType::kExclusive, 20);
  fs.split(kRootGroup);
  fs.restart();
  fs.switch_session();
  CHECK_EQ(fs.regain(), "ok");
  CHECK(fs.is_locked());
  fs.check_all();
}

TEST_CASE("a lock is not regained if it was taken meanwhile, or was never held") {
  LockedFixture fs;
  fs.expire();
  SUBCASE("taken and released") { fs.lock_briefly(LockType::kExclusive, 19); }
  SUBCASE("longer") { ++fs.lock.last; }
  SUBCASE("stronger") { fs.lock.type = LockType::kExclusive; }
  SUBCASE("of another owner") { ++fs.lock.owner; }
  CHECK_EQ(fs.regain(), verdict_of(Obstacle::kChanged));
  CHECK_FALSE(fs.is_locked());
}

TEST_CASE("the live lock of another session cannot be regained") {
  LockedFixture fs;
  fs.switch_session();
  CHECK_EQ(fs.regain(), verdict_of(Obstacle::kLocked));
  CHECK_EQ(verdict_of(fs.ask(RegainLocks{fs.file.file})), "invalid");
  CHECK_EQ(verdict_of(fs.ask(RegainLocks{fs.file.file, {}, {fs.lock, fs.lock}})), "invalid");
}

TEST_CASE("a guard that has ended refuses changes of other files, in every group") {
  LockedFixture fs;
  fs.split(kRootGroup);
  const std::vector guards{fs.claim};
  std::vector<Operation> changes;
  bool crosses_groups = false;
  for (int i = 0; i < 8; ++i) {
    const std::string path = fmt::format("/top-{}/journal", i);
    fs.must(MakeDirectory{.path = fmt::format("/top-{}", i)});
    fs.change(CreateEntry{.path = path, .guards = guards});
    const InodeName journal = fs.name(path);
    crosses_groups |=
        fs.owner_of(slot_of(journal.file.file)) != fs.owner_of(slot_of(fs.claim.file));
    changes.emplace_back(WriteInode{.inode = journal, .bytes = ContentChange{1}, .guards = guards});
    fs.change(changes.back());
    changes.emplace_back(CreateEntry{.path = path + "2", .guards = guards});
    changes.emplace_back(LinkEntry{.path = path + "2", .linked = journal, .guards = guards});
    changes.emplace_back(MoveEntry{.from = path, .to = path + "2", .guards = guards});
    changes.emplace_back(RemoveEntry{.path = path, .guards = guards});
  }
  CHECK(crosses_groups);
  fs.expire();
  for (const Operation& change : changes)
    CHECK_EQ(verdict_of(fs.ask(change)), verdict_of(Obstacle::kClaimLost));
  fs.check_all();
}

TEST_CASE("an evicted mount loses its locks, and stays evicted in its next session") {
  LockedFixture fs;
  const AnnounceMount announcement{{7, "host", "/mnt", "/top"}};
  fs.change(announcement);
  CHECK_EQ(fs.listing().leases.at(0).path, "/top/f");
  CHECK((fs.listing().leases.at(0).locks == std::vector{fs.lock}));
  const ClientId mount = fs.switch_session();
  fs.must(EvictMount{mount});
  fs.must(RevokeClaim{fs.claim});
  fs.restart();
  CHECK_FALSE(fs.is_locked());
  CHECK_EQ(fs.regain(), verdict_of(Obstacle::kChanged));
  fs.client = mount;
  CHECK_EQ(verdict_of(fs.ask(RemoveEntry{.path = "/top/f"})), verdict_of(Obstacle::kEvicted));
  fs.switch_session();
  CHECK_EQ(verdict_of(fs.ask(announcement)), verdict_of(Obstacle::kEvicted));
  CHECK_EQ(fs.listing().mounts.size(), 1);
  fs.must(AnnounceMount{announcement.mount, true});
  CHECK(fs.listing().mounts.empty());
  fs.check_all();
}

TEST_CASE("a user neither evicts a mount nor revokes the claim of another key") {
  LockedFixture fs;
  fs.asker = Asker{.user = "bob"};
  CHECK_EQ(verdict_of(fs.ask(EvictMount{fs.switch_session()})), "denied");
  Command revocation = fs.request_to(kRootGroup, RevokeClaim{fs.claim});
  revocation.clearance = {.holder = 6, .adopts = true};
  CHECK_EQ(verdict_of(fs.apply(kRootGroup, revocation)), "denied");
  CHECK(fs.is_locked());
}

TEST_CASE("leases are listed in pages") {
  LockedFixture fs;
  for (size_t i = 0; i < kLeasesPerPage; ++i) fs.new_claim();
  const LeaseListing first = fs.listing();
  CHECK(first.more);
  const LeaseListing second = fs.listing({.after = first.leases.back().lease});
  CHECK_EQ(second.leases.size(), 1);
  CHECK_FALSE(second.more);
}

}  // namespace
}  // namespace dogfs::metadata
