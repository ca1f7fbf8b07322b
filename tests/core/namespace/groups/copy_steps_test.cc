// Copies that take several log entries, in one group and between groups.
#include <algorithm>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include <rapidcheck.h>

#include "core/base/random.h"
#include "core/namespace/api/cluster_version.h"
#include "core/namespace/rules/invariants.h"
#include "core/namespace/store/tables.h"
#include "sim/mutants/mutation.h"

#include "tests/core/namespace/cluster_fixture.h"
#include "tests/core/namespace/groups/groups_fixture.h"

#include "tests/doctest.h"

namespace dogfs::metadata {
namespace {

// Copies the file /f in several log entries, one for each of its three blocks.
class SteppedCopy {
 public:
  explicit SteppedCopy(uint32_t version = kLatestClusterVersion) : fs(6, "rs-4-2", version) {
    REQUIRE(fs.put("/f", {10, 20, 30}));
  }

  // Runs one step of the copy. Returns "more", or the copy's outcome.
  std::string step() {
    const Response response = fs.ask(copy);
    REQUIRE(check_invariants(fs.machine));
    if (!response || !std::holds_alternative<UploadStarted>(*response)) return outcome(response);
    upload = std::get<UploadStarted>(*response);
    copy.steps->upload = upload.file;
    return "more";
  }
  void take_early_steps(int count) {
    for (int i = 0; i < count; ++i) REQUIRE_EQ(step(), "more");
  }
  // Gives the source another first block, and leaves its other blocks as they are.
  void prepend(uint64_t length) {
    REQUIRE(fs.put("/front", {length}));
    REQUIRE(fs.ask(Concatenate{.path = "/front", .sources = {"/f"}}));
    REQUIRE(fs.move("/front", "/f"));
  }
  void replace_end(uint64_t cut, const std::vector<uint64_t>& lengths) {
    REQUIRE(fs.ask(Truncate{"/f", fs.machine.stat("/f")->length - cut}));
    REQUIRE(fs.put("/end", lengths));
    REQUIRE(fs.ask(Concatenate{.path = "/f", .sources = {"/end"}}));
  }
  std::vector<Extent> extents_of(const std::string& name) const {
    const Tables& tables = fs.machine.tables();
    return tables.file(tables.dentry(kRootDirectory, name)->file())->extents;
  }
  // The copy equals its source, and nothing else keeps a block.
  bool is_exact_and_leaks_nothing() {
    const bool is_exact = extents_of("copy") == extents_of("f");
    REQUIRE(fs.remove("/f"));
    REQUIRE(fs.remove("/copy"));
    while (fs.machine.removal_pending()) REQUIRE(fs.lead(RemoveStep{.limit = 10}));
    return is_exact && check_invariants(fs.machine) && fs.machine.counters().blocks == 0;
  }

  ClusterFixture fs;
  Copy copy{.from = "/f", .to = "/copy", .steps = CopySteps{.blocks = 1}};
  UploadStarted upload;
};

TEST_CASE("a copy in steps replaces its target by the last step") {
  SteppedCopy it;
  REQUIRE(it.fs.put("/copy", {5}));
  it.take_early_steps(2);
  CHECK_EQ(it.fs.machine.stat("/copy")->length, 5);
  CHECK_EQ(it.step(), "ok");
  CHECK_EQ(it.fs.machine.stat("/copy")->length, 60);
  CHECK_EQ(it.fs.machine.counters().uploads, 0);
}

TEST_CASE("a copy in steps begins again when its source or its lease is gone") {
  SteppedCopy it;
  it.take_early_steps(2);
  const FileHandle first = it.upload.file;
  // The step that finds two extents lost shares nine.
  SUBCASE("replaced") { REQUIRE(it.fs.put("/f", std::vector<uint64_t>(11, 10))); }
  SUBCASE("expired") { REQUIRE(it.fs.lead(ExpireLease{it.upload.file, it.upload.epoch})); }
  it.take_early_steps(2);
  CHECK((it.upload.file != first));
  CHECK_EQ(it.step(), "ok");
  CHECK_EQ(it.fs.machine.stat("/copy")->length, it.fs.machine.stat("/f")->length);
  CHECK_EQ(it.fs.machine.counters().uploads, 0);
}

TEST_CASE("below cluster version 20 a copy in steps begins again when its source changes") {
  SteppedCopy it(kFollowingCopiesVersion - 1);
  it.take_early_steps(2);
  const FileHandle first = it.upload.file;
  it.replace_end(35, {45});
  it.take_early_steps(2);
  CHECK((it.upload.file != first));
  CHECK_EQ(it.step(), "ok");
  CHECK(it.is_exact_and_leaks_nothing());
}

// Whether a copy ends within one pass although the front of its source changes after every step.
bool keeps_its_progress() {
  SteppedCopy it;
  it.replace_end(0, std::vector<uint64_t>(20, 200));
  it.copy.steps->blocks = 2;
  for (int steps = 0; steps < 23; ++steps) {
    if (it.step() == "ok") return it.is_exact_and_leaks_nothing();
    it.prepend(200);
  }
  return false;
}

TEST_CASE("a copy in steps keeps its progress while its source changes") {
  CHECK(keeps_its_progress());
#ifdef DOGFS_MUTANTS
  mutation::plant("M9215");
  CHECK_FALSE(keeps_its_progress());
  mutation::plant("");
#endif
}

TEST_CASE("a copy in steps is exact whatever happens to its source between the steps") {
  CHECK(rc::check([] {
    Random random(*rc::gen::arbitrary<uint64_t>());
    SteppedCopy it;
    it.replace_end(0, std::vector<uint64_t>(random.between(1, 12), 200));
    it.copy.steps->blocks = static_cast<uint32_t>(random.between(1, 3));
    for (int changes = 0; it.step() == "more"; ++changes) {
      RC_ASSERT(changes < 100);
      if (changes > 8) continue;
      const uint64_t length = it.fs.machine.stat("/f")->length;
      if (random.chance(1, 3)) it.prepend(200);
      if (random.chance(1, 2)) it.replace_end(random.below(length), {200, 300});
      if (!random.chance(1, 4)) continue;
      // The source then has each of its blocks twice.
      REQUIRE(it.fs.ask(Copy{.from = "/f", .to = "/twin"}));
      if (length < 2000) REQUIRE(it.fs.ask(Concatenate{.path = "/f", .sources = {"/twin"}}));
      if (length >= 2000) REQUIRE(it.fs.remove("/twin"));
    }
    RC_ASSERT(it.is_exact_and_leaks_nothing());
  }));
}

TEST_CASE("the last step of a copy is refused as a small copy would be") {
  SteppedCopy it;
  REQUIRE(it.fs.make_directory("/d"));
  it.copy.to = "/d/copy";
  it.take_early_steps(2);
  REQUIRE(it.fs.ask(SetQuota{"/d", {.bytes = 59}}));
  CHECK_EQ(it.step(), "no_space");
  REQUIRE(it.fs.remove("/f"));
  CHECK_EQ(it.step(), "not_found");
  REQUIRE(it.fs.ask(AbandonUpload{it.upload.file, it.upload.epoch}));
  while (it.fs.machine.removal_pending()) REQUIRE(it.fs.lead(RemoveStep{.limit = 10}));
  CHECK_EQ(it.fs.machine.counters().blocks, 0);
}

TEST_CASE("the upload of a copy serves neither a put nor another client") {
  SteppedCopy it;
  it.take_early_steps(2);
  CHECK_EQ(outcome(it.fs.publish(it.upload, "/copy", 30)), "precondition");
  CHECK_EQ(outcome(it.fs.ask(RenewLease{it.upload.file, it.upload.epoch})), "ok");
  it.fs.client = it.fs.new_client();
  CHECK_EQ(it.step(), "more");
  CHECK_EQ(it.fs.machine.counters().uploads, 2);
}

TEST_CASE("an early step of a user's copy leaves the owner of the replaced file") {
  SteppedCopy it;
  REQUIRE(it.fs.put("/copy", {5}));
  const Attributes before = *it.fs.machine.stat("/copy");
  const Clearance clearance{.holder = 2, .adopts = true, .owned_path = "/copy", .acl = "acl"};
  REQUIRE(it.fs.apply({.client = it.fs.client,
                       .request = it.fs.request.next(),
                       .operation = it.copy,
                       .asker = Asker{.user = "ada"},
                       .clearance = clearance}));
  CHECK((it.fs.machine.stat("/copy")->inode == before.inode));
}

void put_many_blocks(GroupsFixture& fs, const std::string& path, uint64_t blocks,
                     uint64_t each = 1) {
  const auto started = std::get<UploadStarted>(fs.ask(StartUpload{.path = path}).value());
  const std::vector<uint64_t> lengths(std::min<uint64_t>(blocks, limits::kBlocksPerAllocation),
                                      each);
  for (uint64_t offset = 0; offset < blocks; offset += lengths.size()) {
    const Reply placed =
        fs.ask(AllocateBlocks{started.file, started.epoch, offset * each, lengths}).value();
    CommitBlocks commit{started.file, started.epoch, {}};
    for (const PlacedBlock& block : std::get<BlocksAllocated>(placed).blocks)
      commit.blocks.push_back(ClusterFixture::committed(block, block.shards.size()));
    REQUIRE(fs.ask(commit));
  }
  REQUIRE(fs.ask(Publish{
      .file = started.file, .epoch = started.epoch, .path = path, .length = blocks * each}));
}

// Returns a key other than `taken` that `group` owns in /b, a bucket spread over all groups.
std::string key_in_group(const GroupsFixture& fs, GroupId group, const std::string& taken = "") {
  const InodeId bucket = fs.groups.at(kRootGroup).tables().dentry(kRootDirectory, "b")->id;
  for (int i = 0;; ++i) {
    const std::string key = fmt::format("k{}", i);
    if (key != taken && fs.owner_of(stripe_slot({}, bucket, key)) == group) return key;
  }
}

TEST_CASE("a block that a transaction cut before the upgrade is counted, and a whole one is not") {
  GroupsFixture fs(kAgingVersion - 1);
  const GroupId other = fs.split(kRootGroup);
  REQUIRE(fs.ask(MakeDirectory{.path = "/b"}));
  const std::string from = "/b/" + key_in_group(fs, kRootGroup);
  const std::string to = "/b/" + key_in_group(fs, other);
  put_many_blocks(fs, from, 2, 1000);
  SUBCASE("renamed") {
    REQUIRE(fs.ask(Rename{.from = from, .to = to}));
    REQUIRE(fs.ask(Truncate{to, 1100}));
  }
  SUBCASE("copied") {
    REQUIRE(fs.ask(Copy{.from = from, .to = to}));
    REQUIRE(fs.ask(Truncate{from, 0}));
    REQUIRE(fs.ask(Truncate{to, 1100}));
    SUBCASE("with the index as it is") {}
    SUBCASE("with a rebuilt index") { fs.split(other); }
  }
  REQUIRE(fs.lead(kRootGroup, SetClusterVersion{kAgingVersion}));
  uint64_t live = 0;
  const RewriteIndex& index = fs.groups.at(kRootGroup).tables().local().rewrites();
  for (const auto& [group, state] : fs.groups) {
    const RewriteIndex::Queue& cuts = state.tables().local().rewrites().queue(RewriteReason::kCut);
    for (const auto& [key, cut] : RewriteIndex::Queue(cuts)) {
      REQUIRE(fs.lead(group, CountLiveBytes{BlockId(key.id), cut.file}));
      live = std::max(live, index.live_bytes(BlockId(key.id)));
    }
    CHECK(cuts.empty());
  }
  CHECK_EQ(live, 100);
  CHECK_EQ(index.dead_bytes(), 900);
  fs.split(other);  // rebuilds the index, as a restart does
  for (const auto& [group, state] : fs.groups)
    CHECK(state.tables().local().rewrites().queue(RewriteReason::kCut).empty());
  fs.check();
}

TEST_CASE("an object of more blocks than an entry shares moves to another group in few rounds") {
  constexpr uint64_t kBlocks = limits::kSharedPerEntry + 8;
  GroupsFixture fs;
  const GroupId other = fs.split(kRootGroup);
  REQUIRE(fs.ask(CreateBucket{.name = "b"}));
  const std::string first = key_in_group(fs, other);
  const ObjectName from{{.name = "b"}, key_in_group(fs, kRootGroup)};
  const ObjectName to{{.name = "b"}, key_in_group(fs, other, first)};
  put_many_blocks(fs, "/b/" + first, kBlocks);
  REQUIRE(fs.ask(Rename{.from = "/b/" + first, .to = "/b/" + from.key}));

  CopyObject move{.from = from, .to = {to}, .move = true};
  CHECK_EQ(outcome(fs.ask(move)), "too_large");
  move.steps = {.blocks = 256};
  const uint64_t rounds = fs.lock_rounds;
  for (int step = 0; step < 3; ++step)
    move.steps->upload = std::get<UploadStarted>(fs.ask(move).value()).file;
  CHECK_FALSE(fs.read(StatQuery{"/b/" + to.key}));
  REQUIRE(std::holds_alternative<ObjectChanged>(fs.ask(move).value()));
  CHECK_LT(fs.lock_rounds - rounds, 64);
  CHECK_EQ(std::get<Attributes>(fs.read(StatQuery{"/b/" + to.key}).value()).length, kBlocks);
  CHECK_FALSE(fs.read(StatQuery{"/b/" + from.key}));
  fs.check();
}

TEST_CASE("a copy to another group releases hundreds of lost blocks in steps of few rounds") {
  constexpr uint64_t kBlocks = limits::kSharedPerEntry + 8;
  GroupsFixture fs;
  const GroupId other = fs.split(kRootGroup);
  REQUIRE(fs.ask(MakeDirectory{.path = "/b"}));
  Copy copy{.from = "/b/" + key_in_group(fs, kRootGroup),
            .to = "/b/" + key_in_group(fs, other),
            .steps = CopySteps{.blocks = 256}};
  put_many_blocks(fs, copy.from, kBlocks);
  for (int step = 0; step < 3; ++step)
    copy.steps->upload = std::get<UploadStarted>(fs.ask(copy).value()).file;
  REQUIRE(fs.ask(Truncate{copy.from, 450}));
  const uint64_t rounds = fs.lock_rounds;
  CHECK((std::get<UploadStarted>(fs.ask(copy).value()).file == copy.steps->upload));
  fs.check();
  REQUIRE(fs.ask(copy));
  CHECK_LT(fs.lock_rounds - rounds, 32);
  CHECK_EQ(std::get<Attributes>(fs.read(StatQuery{copy.to}).value()).length, 450);
  fs.check();
}

// The most locks per round when concatenating `files` files of another group. Five share a block.
size_t most_wants_of_a_round(size_t files) {
  GroupsFixture fs;
  const GroupId other = fs.split(kRootGroup);
  REQUIRE(fs.ask(MakeDirectory{.path = "/b"}));
  const InodeId directory = fs.groups.at(kRootGroup).tables().dentry(kRootDirectory, "b")->id;
  Concatenate join{.path = "/b/" + key_in_group(fs, kRootGroup)};
  put_many_blocks(fs, join.path, 1);
  const std::string original = "/b/" + key_in_group(fs, other);
  for (int i = 0; join.sources.size() < files; ++i) {
    const std::string name = fmt::format("p{}", i);
    if (fs.owner_of(stripe_slot({}, directory, name)) != other) continue;
    if (join.sources.size() % 5 == 0) put_many_blocks(fs, original, 1);
    REQUIRE(fs.ask(Copy{.from = original, .to = join.sources.emplace_back("/b/" + name)}));
  }
  fs.most_wants = 0;
  REQUIRE(fs.ask(join));
  fs.check();
  return fs.most_wants;
}

TEST_CASE("the rows that a join asks of other groups grow no faster than its files") {
  CHECK_LE(most_wants_of_a_round(200), 11 * most_wants_of_a_round(20));
}

}  // namespace
}  // namespace dogfs::metadata
