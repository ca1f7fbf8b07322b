// Tree snapshots in the situations that other systems have got wrong, and with bad requests.

#include <cstdint>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "core/namespace/store/tables.h"

#include "tests/core/namespace/cluster_fixture.h"
#include "tests/core/namespace/posix/posix_fixture.h"
#include "tests/core/namespace/snapshots/snapshot_fixture.h"

#include "tests/doctest.h"

namespace dogfs::metadata {
namespace {

struct SnapshotSituation : SnapshotFixture {
  explicit SnapshotSituation(uint32_t version = kLatestClusterVersion) : GroupsFixture(version) {
    split(split(kRootGroup));
    for (const char* path : {"/photos/folder", "/scratch"}) must(MakeDirectory{path, true, {}});
  }

  Reply must(const Operation& operation) {
    const Response response = ask(operation);
    REQUIRE_MESSAGE(response.has_value(), (response ? "" : response.error().message));
    return *response;
  }

  void put(const std::string& path, uint64_t blocks = 1) {
    const auto upload = std::get<UploadStarted>(must(StartUpload{.path = path}));
    for (uint64_t i = 0; i < blocks; ++i) {
      const auto placed = std::get<BlocksAllocated>(must(AllocateBlocks{
          .file = upload.file, .epoch = upload.epoch, .file_offset = 100 * i, .lengths = {100}}));
      must(CommitBlocks{
          upload.file, upload.epoch, {ClusterFixture::committed(placed.blocks.at(0), 6)}});
    }
    must(Publish{.file = upload.file, .epoch = upload.epoch, .path = path, .length = 100 * blocks});
  }

  void remove(const std::string& path) {
    must(Remove{path, true, true});
    for (int round = 0; round < 4; ++round) {
      for (const auto& [group, machine] : groups) {
        if (const auto& files = machine.tables().local().posix().lingering(); !files.empty())
          REQUIRE(lead(group, EndLingering{{files.begin(), files.end()}}));
        REQUIRE(lead(group, RemoveStep{.limit = 500}));
      }
    }
    tidy_up();
  }

  bool has(SnapshotNumber number, const std::string& path) {
    return read_at(number, LocateQuery{.path = path}).has_value();
  }
};

}  // namespace

TEST_CASE_FIXTURE(SnapshotSituation,
                  "a snapshot that is deleted out of order takes no other file") {
  SnapshotNumber numbers[3];
  for (SnapshotNumber& number : numbers) {
    put("/photos/dog");
    number = take("/photos");
  }
  drop(numbers[1]);
  drop(numbers[2]);
  tidy_up();
  CHECK_EQ(total(&Counters::garbage_blocks), 1);
  CHECK(has(numbers[0], "/photos/dog"));
  CHECK(read(LocateQuery{.path = "/photos/dog"}));
  CHECK(read_at(numbers[1], StatQuery{"/photos"}).error().is(ErrorReason::kNoSnapshot));
  check();
}

TEST_CASE("at version 18 a snapshot shows the weaker policy of a later conversion") {
  SnapshotSituation fs(kSnapshotsVersion);
  const auto weak = *placement::Policy::parse("rs-2-1");
  const InodeId folder = std::get<Attributes>(*fs.read(StatQuery{"/photos/folder"})).id;
  fs.must(EnableMounts{});
  for (int i = 0; i < 6; ++i) {  // the names are in different groups
    const std::string path = fmt::format("/photos/dog{}", i), link = path + "-link";
    fs.put("/photos/new");
    fs.must(Rename{"/photos/new", path});
    if (i % 2 == 0)
      fs.must(RestoreEntry{.path = link, .step = RestoreStep::kLink, .linked_path = path});
    const SnapshotNumber number = fs.take("/photos");
    if (i % 2 == 0) fs.remove(link);
    fs.must(Rename{path, "/photos/folder/dog"});
    fs.must(SetLayout{"/photos/folder", {.policy = weak}});
    REQUIRE(fs.lead(fs.owner_of(slot_of(folder)), ConvertFiles{{{folder, "dog"}}}));
    fs.remove("/photos/folder/dog");
    for (const auto& [group, machine] : fs.groups) {
      fs.first_asked = group;
      CHECK((std::get<Attributes>(fs.read_at(number, StatQuery{path}).value()).policy == weak));
      const auto page = std::get<Listing>(fs.read_at(number, ListQuery{"/photos", "", 10}).value());
      for (const ListEntry& entry : page.entries)
        CHECK((entry.name == "folder" || entry.attributes.policy == weak));
    }
  }
  fs.check();
}

TEST_CASE_FIXTURE(SnapshotSituation, "a deleted snapshot keeps its blocks until the next export") {
  put("/photos/dog");
  const SnapshotNumber monday = take("/photos");
  remove("/photos/dog");
  const SnapshotNumber exported = take("/", SnapshotOrigin::kExport);
  drop(monday);
  tidy_up();
  CHECK_EQ(total(&Counters::held_bytes), 100);
  CHECK_FALSE(has(monday, "/photos/dog"));
  check();
  take("/", SnapshotOrigin::kExport);
  drop(exported);
  tidy_up();
  CHECK_EQ(total(&Counters::held_bytes), 0);
}

TEST_CASE_FIXTURE(SnapshotSituation, "metadata with snapshots are saved and loaded as they are") {
  put("/photos/dog");
  const SnapshotNumber number = take("/photos");
  remove("/photos");
  for (auto& [group, machine] : groups) {
    const Snapshot saved = machine.freeze();
    const uint64_t digest = machine.digest();
    const Counters counters = machine.counters();
    auto restore = machine.begin_restore();
    std::string position;
    while (const auto piece = saved.next_piece(position, 100)) REQUIRE(restore.add(*piece));
    REQUIRE(restore.finish());
    CHECK_EQ(machine.digest(), digest);
    CHECK((machine.counters() == counters));
  }
  tidy_up();
  CHECK(has(number, "/photos/dog"));
}

TEST_CASE_FIXTURE(SnapshotSituation, "a removed file keeps its blocks only below the snapshot") {
  put("/photos/folder/dog", 2);
  put("/scratch/junk");
  const SnapshotNumber number = take("/photos");
  put("/photos/folder/later");
  remove("/photos/folder");
  remove("/scratch/junk");
  CHECK_EQ(total(&Counters::held_bytes), 200);
  CHECK(has(number, "/photos/folder/dog"));
  CHECK_FALSE(read_at(number, StatQuery{"/scratch"}));
  drop(number);
  tidy_up();
  CHECK_EQ(total(&Counters::blocks) + total(&Counters::old_rows), 0);
}

TEST_CASE_FIXTURE(SnapshotSituation,
                  "either snapshot alone keeps a file that was renamed between") {
  put("/scratch/new");
  must(Rename{"/scratch/new", "/photos/a"});
  const SnapshotNumber first = take("/photos");
  must(Rename{"/photos/a", "/photos/folder/b"});
  const SnapshotNumber second = take("/photos");
  must(Rename{"/photos/folder/b", "/scratch/c"});
  bool keeps_first = false;
  SUBCASE("the first") { keeps_first = true; }
  SUBCASE("the second") {}
  drop(keeps_first ? second : first);
  remove("/scratch/c");
  CHECK((keeps_first ? has(first, "/photos/a") : has(second, "/photos/folder/b")));
}

TEST_CASE_FIXTURE(SnapshotSituation,
                  "a verdict on garbage is void when snapshots came and went since") {
  put("/photos/dog");
  const BlockId block = joined().locate("/photos/dog", {})->blocks.at(0).block;
  const SnapshotNumber first = take("/photos");
  remove("/photos/dog");
  const FreeHeldBlocks late{{{block, joined().tables().block(block)->held_since}}};
  REQUIRE(copy_out(first, "/photos/dog", "/scratch/dog"));
  drop(first);
  REQUIRE(lead(owner_of(slot_of(block)), late));
  const SnapshotNumber second = take("/scratch");
  remove("/scratch/dog");
  REQUIRE(lead(owner_of(slot_of(block)), late));
  CHECK(has(second, "/scratch/dog"));
  check();
}

TEST_CASE_FIXTURE(SnapshotSituation, "a block that is newer than all snapshots is never held") {
  take("/photos");
  put("/photos/dog");
  put("/photos/cat");
  const auto block_of = [&](const char* path) {
    return joined().locate(path, {})->blocks.at(0).block;
  };
  const BlockId dog = block_of("/photos/dog");
  const BlockId cat = block_of("/photos/cat");
  must(Remove{"/photos/dog", true, true});
  CHECK(joined().tables().block(dog)->is_garbage());
  const SnapshotNumber second = take("/photos");
  remove("/photos/cat");
  CHECK_NE(joined().tables().block(cat)->held_since, 0);
  CHECK(has(second, "/photos/cat"));
  check();
}

TEST_CASE_FIXTURE(SnapshotSituation,
                  "a diff in a large bucket is paged, and costs by its changes") {
  const auto fill = [&](int files) {
    for (int i = 0; i < files; ++i) must(PutInline{.path = fmt::format("/photos/{}", i)});
  };
  fill(3000);
  const SnapshotNumber from = take("/photos");
  fill(30);
  const SnapshotNumber to = take("/photos");
  rows_read = 0;
  CHECK_EQ(changes(from, {"/photos", to}).size(), 30);
  CHECK_LT(rows_read, 30 * 50);
}

TEST_CASE_FIXTURE(SnapshotSituation,
                  "a diff has the object of a key with a last slash, unless empty") {
  using enum NameKind;
  const std::string path = "/photos/folder/%s3-key:";
  SnapshotNumber last = take("/photos");
  const auto diff_is = [&](const std::vector<SnapshotChange>& expected) {
    const SnapshotNumber from = std::exchange(last, take("/photos"));
    return changes(from, {"/photos", last}) == expected;
  };
  put(path, 0);
  CHECK(diff_is({}));
  // Backups and restores compare these listings, which hide nothing.
  const auto page = read_at(last, ListQuery{.path = "/photos/folder", .verbatim = true});
  CHECK_EQ(std::get<Listing>(page.value()).entries.size(), 1);
  put(path);
  CHECK(diff_is({{path, kAbsent, kFile}}));
  put(path);
  CHECK(diff_is({{path, kFile, kFile}}));
  must(Truncate{path, 50});
  CHECK(diff_is({{path, kFile, kFile, true}}));
  must(Truncate{path, 0});
  CHECK(diff_is({{path, kFile, kAbsent}}));
  remove(path);
  CHECK(diff_is({}));
}

TEST_CASE_FIXTURE(SnapshotSituation,
                  "a diff ignores that a file came back after the later snapshot") {
  using enum NameKind;
  must(EnableMounts{});
  put("/scratch/a");
  must(Rename{"/scratch/a", "/photos/a"});
  const SnapshotNumber first = take("/photos");
  must(Truncate{"/photos/a", 70});
  const SnapshotNumber second = take("/photos");
  must(Rename{"/photos/a", "/scratch/a"});
  const SnapshotNumber third = take("/photos");
  must(Rename{"/scratch/a", "/photos/b"});
  must(Truncate{"/photos/b", 50});
  tidy_up();
  using Changes = std::vector<SnapshotChange>;
  CHECK((changes(first, {"/photos", second}) == Changes{{"/photos/a", kFile, kFile, true}}));
  CHECK((changes(second, {"/photos", third}) == Changes{{"/photos/a", kFile, kAbsent}}));
}

TEST_CASE_FIXTURE(SnapshotSituation,
                  "a listing passes many later names without holding the server") {
  put("/photos/folder/z");
  const SnapshotNumber number = take("/photos");
  for (int i = 0; i < 2500; ++i) must(PutInline{.path = fmt::format("/photos/folder/{}", i)});
  first_asked = last_asked;
  fetches = 0;
  const auto page = read_at(number, ListQuery{"/photos/folder", "", 10});
  CHECK_EQ(std::get<Listing>(page.value()).entries.size(), 1);
  CHECK_EQ(fetches, 1);
}

TEST_CASE_FIXTURE(SnapshotSituation, "a file of many blocks leaves a snapshot in several parts") {
  put("/photos/film", 300);
  SUBCASE("as it was put") {}
  SUBCASE("in spans") {
    must(EnableMounts{});
    const FileHandle file = joined().locate("/photos/film", {})->file;
    must(WriteInode{.inode = {file, {}, {"/photos/film"}},
                    .bytes = ContentChange{.length = 40'000}});
    REQUIRE_FALSE(joined().tables().file(file)->spans().empty());
  }
  const uint64_t length = joined().stat("/photos/film")->length;
  const SnapshotNumber number = take("/photos");
  must(Truncate{"/photos/film", 15'050});
  for (const char* to : {"/scratch/a", "/scratch/b", "/photos/film"}) {
    const Response copied = copy_out(number, "/photos/film", to);
    REQUIRE_MESSAGE(copied.has_value(), (copied ? "" : copied.error().message));
    CHECK_EQ(joined().stat(to)->length, length);
  }
  drop(number);
  remove("/photos/film");
  CHECK_EQ(total(&Counters::blocks), 300);
  check();
}

TEST_CASE_FIXTURE(SnapshotSituation, "a damaged part of a file is refused, or makes a sound file") {
  put("/photos/dog", 2);
  const auto part = std::get<SnapshotFilePart>(
      read_at(take("/photos"), SnapshotFileQuery{"/photos/dog"}).value());
  for (size_t at = 0; at < part.rows.size(); ++at) {
    CopyFromSnapshot copy{.path = "/scratch/dog", .part = part};
    copy.part.rows[at] = static_cast<char>(copy.part.rows[at] ^ 1 << at % 8);
    if (ask(copy)) check();
  }
}

TEST_CASE("a snapshot needs a directory, a free name and an administrator") {
  SnapshotFixture fs;
  REQUIRE(fs.ask(PutInline{.path = "/file"}));
  REQUIRE(fs.ask(CreateTreeSnapshot{"/", "monday"}));
  CHECK_EQ(verdict_of(fs.ask(CreateTreeSnapshot{"/", "monday"})), code_name(Code::kExists));
  CHECK_EQ(verdict_of(fs.ask(CreateTreeSnapshot{"/", "a/b"})), code_name(Code::kInvalid));
  CHECK_EQ(verdict_of(fs.ask(CreateTreeSnapshot{"/file", "a"})), code_name(Code::kPrecondition));
  CHECK_EQ(verdict_of(fs.ask(CreateTreeSnapshot{"/none", "a"})), code_name(Code::kNotFound));
  fs.asker = {"ada", {}};
  CHECK_EQ(verdict_of(fs.ask(CreateTreeSnapshot{"/", "a"})), code_name(Code::kDenied));
  CHECK_EQ(verdict_of(fs.ask(DeleteTreeSnapshot{1})), code_name(Code::kDenied));
}

TEST_CASE("a kept snapshot goes only when its date has come and its time was counted") {
  SnapshotFixture fs;
  const WallTime until{3'600'000'000'000};
  REQUIRE(fs.ask(CreateTreeSnapshot{"/", "kept", until}));
  fs.wall = until;
  CHECK_FALSE(fs.ask(DeleteTreeSnapshot{1}));
  fs.wall = {1};
  REQUIRE(fs.lead(kRootGroup, AdvanceTrash{0, 3600}));
  CHECK_FALSE(fs.ask(DeleteTreeSnapshot{1}));
  fs.wall = until;
  CHECK(fs.ask(DeleteTreeSnapshot{1}));
}

}  // namespace dogfs::metadata
