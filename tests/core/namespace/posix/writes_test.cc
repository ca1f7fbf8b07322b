// Tests in-place writes: their metadata cost, their use of space, and individual guarantees.
#include <algorithm>
#include <string>

#include "core/namespace/api/objects/labels.h"
#include "core/namespace/api/objects/lock_labels.h"
#include "sim/mutants/mutation.h"

#include "tests/core/namespace/cluster_fixture.h"
#include "tests/core/namespace/posix/posix_fixture.h"

#include "tests/doctest.h"

namespace dogfs::metadata {
namespace {

using Via = PosixFixture::Via;

// Fragments the file by appending about `pieces` alternating one-byte holes and one-byte writes.
void add_pieces_to(PosixFixture& fs, const InodeName& file, uint64_t pieces) {
  ContentChange change{.at_end = true};
  for (uint64_t i = 0; i < limits::kRangesPerWrite; ++i) change.ranges.push_back({2 * i + 1, 1});
  const std::string bytes(change.ranges.size(), 'p');
  for (uint64_t made = 0; made < pieces; made += 2 * bytes.size())
    fs.change(fs.writing(file, change, bytes, Via::kUpload));
}

struct WriteCost {
  uint64_t reads = 0;
  uint64_t rows = 0;  // rows written or erased
  uint64_t bytes = 0;
};

WriteCost cost_of(PosixFixture& fs, const Operation& operation) {
  auto before = fs.rows();
  WriteCost cost;
  Tables& tables = fs.groups.at(kRootGroup).tables();
  tables.store().count_reads(&cost.reads);
  const std::string verdict = verdict_of(fs.ask(operation));
  tables.store().count_reads(nullptr);
  REQUIRE_EQ(verdict, "ok");
  for (const auto& [key, value] : fs.rows()) {
    const auto old = before.extract(key);
    if (old && old.mapped() == value) continue;
    ++cost.rows;
    cost.bytes += value.size();
  }
  cost.rows += before.size();
  return cost;
}

TEST_CASE("a write, a copy and a truncation touch few rows of a file with 100,000 pieces") {
  PosixFixture fs;
  const InodeName file = fs.create("/top/f");
  add_pieces_to(fs, file, 100'000);
  REQUIRE_GT(fs.count_rows(Tag::kFile), 100'000 / limits::kPiecesPerRow);
  const auto check_cheap = [&](const Operation& operation, uint64_t rows_max) {
    const WriteCost cost = cost_of(fs, operation);
    CAPTURE(operation_name(operation));
    CHECK_LE(cost.rows, rows_max);
    CHECK_LE(cost.reads, 10 * rows_max);
    CHECK_LE(cost.bytes, 8 * limits::kKiB);
  };
  const auto write_at = [&](uint64_t offset) {
    return fs.writing(file, {.ranges = {{offset, 3}}}, "new", Via::kPack);
  };
  for (const uint64_t offset : {0, 33'333, 77'777, 200'000}) check_cheap(write_at(offset), 12);
  // A copy shares the extent tree. The next write copies one path, and references all its children.
  check_cheap(Copy{.from = "/top/f", .to = "/top/copy"}, limits::kPiecesPerRow + 12);
  CHECK_LE(cost_of(fs, write_at(50'000)).rows, 3 * limits::kPiecesPerRow);
  check_cheap(write_at(50'010), 12);
  CHECK_LE(cost_of(fs, WriteInode{.inode = file, .bytes = ContentChange{.length = 7}}).rows,
           3 * limits::kPiecesPerRow);
  CHECK_EQ(fs.bytes_of_file(file.file), std::string("newp\0p\0", 7));
  fs.check_all();
  fs.change(RemoveEntry{.path = "/top/copy"});
  fs.clean_up();
  CHECK_EQ(fs.count_rows(Tag::kFile), 2);  // including the pack's row
  fs.check_all();
}

TEST_CASE("merges and compaction keep the rows and the space of random writes bounded") {
  constexpr uint64_t kLength = limits::kMiB;
  constexpr uint64_t kPage = 512;
  PosixFixture fs;
  Random random(1);
  std::string model(kLength, 'o');
  fs.put("/top/f", model, kLength / 4);
  const InodeName file = fs.name("/top/f");
  for (int round = 1; round <= 2000; ++round) {
    const FileRange page{random.below(kLength / kPage) * kPage, kPage};
    const std::string bytes(kPage, static_cast<char>('a' + round % 26));
    model.replace(page.offset, kPage, bytes);
    const InodeChanged done = fs.change(fs.writing(file, {.ranges = {page}}, bytes, Via::kPack));
    for (const FileRange& range : done.crowded)
      fs.change(fs.writing(file, {.ranges = {range}, .merges = fs.status("/top/f").contents},
                           model.substr(range.offset, range.length), Via::kPack));
    if (round % 500 != 0) continue;
    fs.clean_up();
    fs.compact();
    CHECK_LE(fs.count_rows(Tag::kFile), 8);
    CHECK_LE(fs.joined().counters().block_bytes, 2 * kLength);
  }
  CHECK((fs.bytes_of_file(file.file) == model));
  fs.check_all();
}

TEST_CASE("a truncation between two extents of one block leaves dead bytes") {
  PosixFixture fs;
  const InodeName file = fs.create("/top/f");
  fs.change(fs.writing(file, {.ranges = {{0, 100}, {200, 900}}}, std::string(1000, 'a'),
                       PosixFixture::Via::kUpload));
  fs.change(fs.writing(file, {.ranges = {{100, 100}}}, std::string(100, 'b'),
                       PosixFixture::Via::kUpload));
  SUBCASE("in the last kept block") { fs.must(Truncate{"/top/f", 100}); }
  SUBCASE("in an earlier block") { fs.must(Truncate{"/top/f", 200}); }
  CHECK_EQ(fs.joined().tables().local().rewrites().dead_bytes(), 900);
  fs.check_all();
}

TEST_CASE("a large block that was mostly overwritten is compacted in parts") {
  PosixFixture fs;
  fs.must(SetLayout{.path = "/top", .layout = {.block_bytes = 8 * limits::kMiB}});
  std::string model;
  for (char part = 'a'; part < 'q'; ++part) model.append(limits::kMiB / 2, part);
  fs.put("/top/f", model, model.size());
  const InodeName file = fs.name("/top/f");
  const FileRange hole{5 * limits::kMiB / 2, 5 * limits::kMiB};
  fs.change(WriteInode{.inode = file, .bytes = ContentChange{.hole = hole}});
  model.replace(hole.offset, hole.length, hole.length, '\0');
  CHECK_EQ(fs.compact(), 4);
  CHECK_EQ(fs.joined().counters().block_bytes, 3 * limits::kMiB);
  CHECK_EQ(fs.status("/top/f").data_bytes, 3 * limits::kMiB);
  CHECK((fs.bytes_of_file(file.file) == model));
  fs.check_all();
}

TEST_CASE("a merge is refused once the bytes that it has read were overwritten") {
  PosixFixture fs;
  const InodeName file = fs.create("/top/f");
  const uint64_t contents = fs.write(file, 0, "abcdef").status.contents;
  const ContentChange merge{.ranges = {{0, 6}}, .merges = contents};
  fs.write(file, 6, "g");
  fs.change(fs.writing(file, merge, "abcdef", Via::kPack));
  fs.write(file, 2, "X");
  CHECK_EQ(verdict_of(fs.ask(fs.writing(file, merge, "abcdef", Via::kPack))),
           verdict_of(Obstacle::kChanged));
  CHECK_EQ(fs.bytes_of_file(file.file), "abXdefg");
}

TEST_CASE(
    "a hold is refused for bytes that are gone, and given for bytes that another hold keeps") {
  PosixFixture fs;
  const InodeName file = fs.create("/top/f");
  const uint64_t first = fs.write(file, 0, "first").status.contents;
  fs.must(HoldFile{.file = file.file, .contents = first});
  const uint64_t second = fs.write(file, 0, "other").status.contents;
  fs.write(file, 0, "third");
  CHECK_EQ(outcome(fs.ask(HoldFile{.file = file.file, .contents = second})), "not_found");
  CHECK_EQ(outcome(fs.ask(HoldFile{.file = file.file, .contents = first})), "ok");
  CHECK_EQ(fs.bytes_of_file(file.file, first), "first");
  fs.check_all();
}

TEST_CASE("an old client reads a file while its row has the old form, and is refused after that") {
  PosixFixture fs;
  const InodeName file = fs.create("/top/f");
  fs.write(file, 0, "abcdef");
  fs.write(file, 2, "X");
  CHECK(fs.read(LocateQuery{.path = "/top/f"}).has_value());
  fs.write(file, 1000, "behind a hole");
  CHECK_EQ(fs.read(LocateQuery{.path = "/top/f"}).error().code, Code::kUnsupported);
  CHECK_EQ(outcome(fs.ask(OpenAppend{.path = "/top/f"})), "precondition");
  fs.put("/top/g", "g", 1);
  CHECK_EQ(outcome(fs.ask(Concatenate{.path = "/top/g", .sources = {"/top/f"}})), "precondition");
  fs.must(Truncate{"/top/f", 6});
  CHECK(fs.read(LocateQuery{.path = "/top/f"}).has_value());
}

TEST_CASE("a quota counts holes, and never stops a write that adds no length") {
  PosixFixture fs;
  const InodeName file = fs.create("/top/f");
  fs.must(SetQuota{"/top", {.bytes = 1000}});
  const auto resize = [&](uint64_t length) {
    return verdict_of(fs.ask(WriteInode{.inode = file, .bytes = ContentChange{.length = length}}));
  };
  CHECK_EQ(resize(1001), verdict_of(Obstacle::kQuota));
  CHECK_EQ(resize(900), "ok");
  CHECK_EQ(fs.inspect({.path = "/top/f", .room = true}).bytes.value().left, 100);
  fs.must(SetQuota{"/top", {.bytes = 10}});
  fs.write(file, 500, "within");
  CHECK_EQ(resize(800), "ok");
  fs.must(SetQuota{"/top", {}});
  CHECK_EQ(resize(limits::kFileBytesMax), "ok");
  CHECK_EQ(resize(limits::kFileBytesMax + 1), verdict_of(Obstacle::kFileTooLarge));
  fs.check_all();
}

TEST_CASE("an encrypted directory takes no plain bytes, and no key that the ring lacks") {
  PosixFixture fs;
  const InodeName plain = fs.create("/plain");
  fs.write(plain, 0, "plain");
  fs.encrypt("/top");
  const InodeName file = fs.create("/top/f");
  const auto verdict = [&](ContentChange change, std::optional<KeyReference> key = {}) {
    return verdict_of(fs.ask(WriteInode{.inode = file, .bytes = std::move(change), .key = key}));
  };
  CHECK_EQ(verdict({.ranges = {{0, 1}}, .content = "p"}), verdict_of(Obstacle::kNeedsKey));
  CHECK_EQ(verdict({.ranges = {{0, 5}}, .copied = CopiedPayload{plain}}),
           verdict_of(Obstacle::kCrossDevice));
  CHECK_EQ(verdict({.length = 9}, KeyReference{1, "short"}), "invalid");
  CHECK_EQ(verdict({.length = 9}, KeyReference{7, std::string(kKeySeedBytes, 's')}), "invalid");
  fs.check_all();
}

TEST_CASE("a frame that lies in very many blocks is copied and located in bounded time") {
  PosixFixture fs;
  fs.encrypt("/top");
  fs.put("/top/f", std::string(limits::kPiecesPerCopy + 50, 'f'), 1);
  const InodeName copy = fs.create("/top/copy");
  const ContentChange change{.ranges = {{1, 100}}, .copied = CopiedPayload{fs.name("/top/f"), 5}};
  CHECK_EQ(fs.change(WriteInode{.inode = copy, .bytes = change}).copied, 1);
  CHECK(fs.read(LocateQuery{.file = copy.file, .offset = 1, .knows_pieces = true}).has_value());
  fs.check_all();
}

TEST_CASE("a block that an unfinished upload shares is counted by its true length") {
  PosixFixture fs;
  fs.must(SetLayout{.path = "/top", .layout = {.content_mode = ContentMode::kDedup}});
  const auto start = [&](const char* path) {
    return std::get<UploadStarted>(fs.must(StartUpload{.path = path}));
  };
  const UploadStarted slow = start("/top/slow");
  const Reply placed = fs.must(AllocateBlocks{slow.file, slow.epoch, 0, {1000}});
  CommittedBlock block = ClusterFixture::committed(std::get<BlocksAllocated>(placed).blocks[0], 6);
  block.length = 500;
  block.digest = Sha256::of("equal");
  fs.must(CommitBlocks{slow.file, slow.epoch, {block}});
  const UploadStarted fast = start("/top/fast");
  fs.must(UseBlocks{fast.file, fast.epoch, 0, {{500, *block.digest}}});
  fs.must(Publish{.file = fast.file, .epoch = fast.epoch, .path = "/top/fast", .length = 500});
  fs.write(fs.name("/top/fast"), 100, "splits it");
  fs.must(Publish{.file = slow.file, .epoch = slow.epoch, .path = "/top/slow", .length = 500});
  fs.check_all();
}

// The dead bytes of a block that a file has cut while an upload shared the whole block.
uint64_t dead_bytes_of_cut_beside_upload() {
  PosixFixture fs;
  fs.must(SetLayout{.path = "/top", .layout = {.content_mode = ContentMode::kDedup}});
  const KnownBlock known{500, Sha256::of("equal")};
  const auto first = std::get<UploadStarted>(fs.must(StartUpload{.path = "/top/f"}));
  fs.fill(first, std::string(500, 'x'), 500, known.digest);
  fs.must(Publish{.file = first.file, .epoch = first.epoch, .path = "/top/f", .length = 500});
  const auto stalled = std::get<UploadStarted>(fs.must(StartUpload{.path = "/top/g"}));
  fs.must(UseBlocks{stalled.file, stalled.epoch, 0, {known}});
  fs.change(WriteInode{.inode = fs.name("/top/f"), .bytes = {{.length = 100}}});
  fs.check_all();
  fs.must(AbandonUpload{stalled.file, stalled.epoch});
  fs.clean_up();
  fs.check_all();
  return fs.joined().tables().local().rewrites().dead_bytes();
}

// The queue of blocks that wait for a count lies in memory, and a restart may lose its entries.
TEST_CASE("a block that an upload shares whole is counted in the entry that cuts it") {
  CHECK_EQ(dead_bytes_of_cut_beside_upload(), 400);
#ifdef DOGFS_MUTANTS
  mutation::plant("M9220");
  CHECK_EQ(dead_bytes_of_cut_beside_upload(), 0);
  mutation::plant("");
#endif
}

TEST_CASE("a file that gets other bytes of the same pack no longer counts as its copy's equal") {
  PosixFixture fs;
  const InodeName file = fs.create("/top/f");
  const auto overwrite = [&](char byte) {
    fs.change(fs.writing(file, {.ranges = {{0, 5000}}}, std::string(5000, byte), Via::kPack));
  };
  overwrite('a');
  fs.must(Copy{.from = "/top/f", .to = "/top/copy"});
  const BlockId block = fs.joined().tables().file(file.file)->extents.at(0).block;
  CHECK_EQ(fs.joined().tables().local().rewrites().live_bytes(block), 5000);
  overwrite('b');
  CHECK_EQ(fs.joined().tables().local().rewrites().live_bytes(block), 10'000);
  fs.check_all();
}

class VersionedWrites : public PosixFixture {
 public:
  VersionedWrites() { keep_versions(); }

  std::string write_as(const InodeName& file, uint64_t writer, const std::string& bytes,
                       bool closes = false) {
    WriteInode write = writing(file, {.ranges = {{0, bytes.size()}}}, bytes, Via::kPack);
    write.writer = writer;
    write.closes = closes;
    return verdict_of(ask(write));
  }
  // Lists the versions, newest first.
  std::string versions() {
    std::string out;
    const auto page = read(ObjectsQuery{{.name = "top"}, {.limit = 100}, true});
    for (const ObjectVersion& version : std::get<KeyListing>(page.value()).objects)
      out += (version.delete_marker ? "!" : bytes_of_file(version.file)) + ";";
    return out;
  }
  bool is_locked(const std::string& path) {
    return counts_as_locked(inspect({.path = path, .labels = true}).labels);
  }
};

TEST_CASE("a writer makes one version, until it closes the file or another writer comes") {
  VersionedWrites fs;
  const InodeName file = fs.create("/top/f", 1);
  fs.write_as(file, 1, "a");
  fs.write_as(file, 1, "b");
  CHECK_EQ(fs.versions(), "b;");
  fs.write_as(file, 2, "c");
  fs.write_as(file, 2, "d", true);
  CHECK_EQ(fs.versions(), "d;b;");
  fs.write_as(file, 2, "e");
  CHECK_EQ(fs.versions(), "e;d;b;");
  CHECK((fs.status("/top/f").file == file.file));

  fs.change(RemoveEntry{.path = "/top/f"});
  CHECK_EQ(fs.write_as(file, 2, "f"), "ok");
  CHECK_EQ(fs.versions(), "!;e;d;b;");
  CHECK_EQ(fs.bytes_of_file(file.file), "f");
  fs.check_all();
}

TEST_CASE("the default retention begins at close, and a later write leaves that version locked") {
  VersionedWrites fs;
  fs.must(SetAttributes{.path = "/top",
                        .labels = {{LabelKind::kXattr, std::string(kLockConfigurationLabel),
                                    "<Mode>COMPLIANCE</Mode><Days>1</Days>"}}});
  const InodeName file = fs.create("/top/f", 1);
  fs.write_as(file, 1, "a");
  CHECK_FALSE(fs.is_locked("/top/f"));
  fs.change(WriteInode{.inode = file, .writer = 1, .closes = true});
  CHECK(fs.is_locked("/top/f"));
  CHECK_EQ(fs.write_as(file, 1, "b"), "ok");
  CHECK_EQ(fs.versions(), "b;a;");
  CHECK_EQ(fs.joined().tables().use(kRootDirectory).locked, 2);  // with the open version
  fs.check_all();
}

TEST_CASE("a locked file outside versioning is not written, and not linked") {
  PosixFixture fs;
  const InodeName file = fs.create("/top/f");
  fs.must(SetAttributes{.path = "/top/f",
                        .labels = {{LabelKind::kXattr, std::string(kLegalHoldLabel), "ON"}}});
  const std::string refused = verdict_of(Obstacle::kNotPermitted);
  CHECK_EQ(verdict_of(fs.ask(fs.writing(file, {.ranges = {{0, 1}}}, "x", Via::kInline))), refused);
  CHECK_EQ(verdict_of(fs.ask(LinkEntry{.path = "/top/g", .linked = file})), refused);
}

TEST_CASE("the operations of mounts need version 15, and change nothing until they are enabled") {
  GroupsFixture fs(kMountsVersion - 1);
  CHECK_EQ(outcome(fs.ask(EnableMounts{})), "unsupported");
  CHECK_EQ(outcome(fs.ask(StartUpload{.for_file = InodeName()})), "unsupported");
  REQUIRE(fs.lead(kRootGroup, SetClusterVersion{kMountsVersion}));
  CHECK_EQ(verdict_of(fs.ask(CreateEntry{.path = "/f"})), verdict_of(Obstacle::kNotEnabled));
  REQUIRE(fs.ask(PutInline{.path = "/f", .content = "f"}));
  REQUIRE(fs.ask(Rename{.from = "/f", .to = "/g"}));
  REQUIRE(fs.ask(Remove{.path = "/g"}));
  for (Cursor at = fs.groups.at(kRootGroup).tables().local().tree().seek(""); at.valid(); at.next())
    CHECK((key::tag_of(at.key()) != Tag::kTimes && key::tag_of(at.key()) != Tag::kFile));
}

}  // namespace
}  // namespace dogfs::metadata
