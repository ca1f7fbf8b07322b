// Tests leases on open files, the removed files that they keep, and locks against a model.
#include <algorithm>
#include <array>
#include <map>
#include <tuple>

#include "tests/core/namespace/cluster_fixture.h"
#include "tests/core/namespace/posix/posix_fixture.h"

#include "tests/doctest.h"

namespace dogfs::metadata {
namespace {

TEST_CASE("a removed file lingers, and stays for as long as a claim from that time lasts") {
  for (const bool splits : {false, true}) {
    PosixFixture fs;
    if (splits) fs.split(kRootGroup);
    const InodeName file = fs.create("/top/f");
    fs.write(file, 0, "kept");
    fs.put("/top/f", "replaced", 8);
    const FileHandle claim = fs.change(ClaimFile{file}).claim;
    fs.clean_up();
    fs.restart();
    CHECK_EQ(fs.write(file, 10, "more").status.links, 0);
    CHECK_EQ(fs.bytes_of_file(file.file), std::string("kept\0\0\0\0\0\0more", 14));
    fs.check_all();
    fs.must(AbandonUpload{claim, kClaimEpoch});
    fs.clean_up();
    CHECK_EQ(verdict_of(fs.ask(ClaimFile{file})), verdict_of(Obstacle::kStale));
    CHECK_EQ(fs.joined().counters().blocks, 1);
    fs.check_all();
  }
}

TEST_CASE("the end of a claim does not end the lingering that other mounts rely on") {
  PosixFixture fs;
  const InodeName file = fs.create("/top/f");
  const FileHandle claim = fs.change(ClaimFile{file}).claim;
  fs.change(RemoveEntry{.path = "/top/f"});
  fs.must(AbandonUpload{claim, kClaimEpoch});
  CHECK_EQ(fs.bytes_of_file(file.file), "");
  fs.clean_up();
  CHECK_EQ(fs.count_rows(Tag::kFile), 0);
}

TEST_CASE("a file in the trash is written through its claim, and comes back with those bytes") {
  PosixFixture fs;
  fs.must(SetTrash{.seconds = 100});
  const InodeName file = fs.create("/top/f");
  fs.change(RemoveEntry{.path = "/top/f"});
  CHECK_EQ(fs.write(file, 0, "late").status.links, 0);
  fs.check_all();
  const auto trash = std::get<Listing>(fs.read(ListQuery{.path = "/.trash", .limit = 1}).value());
  fs.must(Rename{"/.trash/" + trash.entries.at(0).name, "/top/f"});
  CHECK_EQ(fs.status("/top/f").links, 1);
  CHECK_EQ(fs.bytes_of_file(fs.status("/top/f").file), "late");
  fs.check_all();
}

TEST_CASE("a claim that has expired, or is another client's, allows no write and no lock") {
  PosixFixture fs;
  const InodeName file = fs.create("/top/f");
  const FileHandle claim = fs.change(ClaimFile{file}).claim;
  const FileLock lock{.claim = claim.file, .type = LockType::kExclusive};
  const std::array<Operation, 3> uses{
      WriteInode{.inode = file, .claim = claim.file, .bytes = ContentChange{1}},
      LockFile{file.file, lock}, RenewClaims{{claim}}};
  for (const Operation& use : uses) fs.change(use);
  SUBCASE("expired") {
    REQUIRE(fs.lead(kRootGroup, ExpireLease{claim, kClaimEpoch}));
    CHECK_FALSE(fs.inspect({.inode = file, .lock = FileLock{.type = LockType::kShared}}).conflict);
  }
  SUBCASE("another client's") {
    fs.client = std::get<ClientRegistered>(*fs.lead(kRootGroup, RegisterClient{})).client;
  }
  for (const Operation& use : uses)
    CHECK_EQ(verdict_of(fs.ask(use)), verdict_of(Obstacle::kClaimLost));
  fs.check_all();
}

TEST_CASE("a renewal names the first claim that a split has taken to another group") {
  PosixFixture fs;
  std::vector<FileHandle> claims;
  for (int i = 0; i < 8; ++i) {
    fs.must(MakeDirectory{.path = fmt::format("/top/{}", i)});
    claims.push_back(fs.change(ClaimFile{fs.create(fmt::format("/top/{}/f", i))}).claim);
  }
  fs.change(RenewClaims{claims});
  fs.split(kRootGroup);
  const auto renewed = std::get<InodeChanged>(fs.must(RenewClaims{claims}));
  CHECK_EQ(verdict_of(renewed.obstacle), verdict_of(Obstacle::kOtherGroup));
  const auto apart = std::ranges::partition(claims, [&](FileHandle claim) {
    return fs.owner_of(slot_of(claim.file)) == fs.owner_of(slot_of(renewed.claim.file));
  });
  fs.change(RenewClaims{{claims.begin(), apart.begin()}});
  fs.change(RenewClaims{{apart.begin(), apart.end()}});
}

// A per-byte model of range locks. Its last position stands for all bytes from there on.
class LockModel {
 public:
  static constexpr uint64_t kPlaces = 12;

  bool is_free(const FileLock& wanted) const {
    for (const auto& [owner, types] : owners_) {
      if (owner == owner_of(wanted) || std::get<bool>(owner) != wanted.whole) continue;
      for (uint64_t at = wanted.first; at <= std::min(wanted.last, kPlaces - 1); ++at)
        if (std::min(types[at], wanted.type) != LockType::kUnlocked &&
            std::max(types[at], wanted.type) == LockType::kExclusive)
          return false;
    }
    return true;
  }
  void set(const FileLock& lock) {
    for (uint64_t at = lock.first; at <= std::min(lock.last, kPlaces - 1); ++at)
      owners_[owner_of(lock)][at] = lock.type;
  }
  void end_claim(InodeId claim) {
    std::erase_if(owners_, [&](const auto& one) { return std::get<InodeId>(one.first) == claim; });
  }
  // Returns the fewest lock ranges that can represent the model's state.
  size_t ranges() const {
    size_t count = 0;
    for (const auto& [owner, types] : owners_)
      for (size_t at = 0; at < kPlaces; ++at)
        if (types[at] != LockType::kUnlocked && (at == 0 || types[at] != types[at - 1])) ++count;
    return count;
  }

 private:
  using Owner = std::tuple<InodeId, uint64_t, bool>;
  static Owner owner_of(const FileLock& lock) { return {lock.claim, lock.owner, lock.whole}; }

  std::map<Owner, std::array<LockType, kPlaces>> owners_;
};

TEST_CASE("locks conflict, split and join as a table of bytes says") {
  PosixFixture fs;
  Random random(1);
  LockModel model;
  const InodeName file = fs.create("/top/f");
  std::array<FileHandle, 2> claims;
  for (FileHandle& claim : claims) claim = fs.change(ClaimFile{file}).claim;
  for (int step = 0; step < 3000; ++step) {
    CAPTURE(step);
    FileHandle& claim = claims[random.below(claims.size())];
    if (random.chance(1, 60)) {
      fs.must(AbandonUpload{claim, kClaimEpoch});
      model.end_claim(claim.file);
      claim = fs.change(ClaimFile{file}).claim;
    }
    FileLock lock{claim.file, random.below(2), random.chance(1, 5),
                  static_cast<LockType>(random.below(3))};
    if (!lock.whole) {
      lock.first = random.below(LockModel::kPlaces);
      if (const uint64_t last = lock.first + random.below(4); last + 1 < LockModel::kPlaces)
        lock.last = last;
    }
    const bool is_free = model.is_free(lock);
    REQUIRE_EQ(fs.inspect({.inode = file, .lock = lock}).conflict.has_value(), !is_free);
    REQUIRE_EQ(verdict_of(fs.ask(LockFile{file.file, lock})),
               verdict_of(is_free ? Obstacle::kNone : Obstacle::kLocked));
    if (is_free) model.set(lock);
    REQUIRE_EQ(fs.groups.at(kRootGroup).tables().file(file.file)->posix.locks.size(),
               model.ranges());
  }
  fs.check_all();
}

}  // namespace
}  // namespace dogfs::metadata
