// Tree snapshots beside the rewriter. Every eight written bytes (a cell) are unique, so the model
// counts the space of snapshots from the contents of files alone.

#include <algorithm>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "core/namespace/rules/rewriting/moves.h"
#include "core/namespace/store/tables.h"

#include "tests/core/namespace/cluster_fixture.h"
#include "tests/core/namespace/posix/posix_fixture.h"
#include "tests/core/namespace/rewriting/sparse_blocks.h"
#include "tests/core/namespace/snapshots/snapshot_fixture.h"

#include "tests/doctest.h"

namespace dogfs::metadata {
namespace {

constexpr uint64_t kModelCellBytes = 8;

class RewrittenSnapshots : public PosixFixture, public SnapshotFixture {
 public:
  using Tree = std::map<std::string, std::string>;  // the contents of each file

  explicit RewrittenSnapshots(uint32_t version = kLatestClusterVersion) : GroupsFixture(version) {
    for (const char* path : {"/a", "/b", "/c"}) must(MakeDirectory{.path = path});
  }

  std::string cells(uint64_t count) {
    std::string out;
    while (count-- > 0) out += fmt::format("{:08}", ++cells_);
    return out;
  }

  // Snapshot 0 is the present.
  Tree tree(SnapshotNumber number, const std::string& directory) {
    const auto ask_at = [&](const Query& query) {
      QueryResponse response = number == 0 ? read(query) : read_at(number, query);
      REQUIRE_MESSAGE(response.has_value(), (response ? "" : response.error().message));
      return response;
    };
    Tree out;
    const auto page = std::get<Listing>(*ask_at(ListQuery{directory, "", 100}));
    for (const ListEntry& entry : page.entries)
      out[directory + '/' + entry.name] =
          bytes_of_file({entry.attributes.home, entry.attributes.id}, 0, ask_at);
    return out;
  }

  // Copies a block's used cells as a chunk server does, and returns a move for each file.
  std::vector<MoveBytes> copy_used_cells(BlockId block) {
    std::vector<PackedFile> users;
    for (BlockReferrers page{.more = true}; page.more;) {
      page = std::get<BlockReferrers>(read(ReferrersQuery{block, page.last}).value());
      users.insert(users.end(), page.files.begin(), page.files.end());
    }
    OldReferrers old;
    do {
      old = std::get<OldReferrers>(read(OldReferrersQuery{block, old.next}).value());
      users.insert(users.end(), old.files.begin(), old.files.end());
    } while (old.next);
    std::set<uint64_t> offsets;
    std::set<FileHandle> files;
    for (const auto& [file, ranges] : users) {
      files.insert(file);
      for (const auto& [offset, length] : ranges)
        for (uint64_t at = offset; at < offset + length; at += kModelCellBytes) offsets.insert(at);
    }
    if (offsets.empty()) return {};
    const ReserveBlock reserve{slot_of(block).value, row(block).destined_policy(),
                               offsets.size() * kModelCellBytes};
    const PlacedBlock to = std::get<ConversionBegun>(lead_at(block, reserve)).next;
    MoveBytes move{to.block, ClusterFixture::committed(to, to.shards.size()).shards, {}};
    for (const uint64_t at : offsets) {
      if (!offsets.contains(at - kModelCellBytes))
        move.ranges.push_back({{}, block, at, 0, 0, blocks_[to.block].size()});
      move.ranges.back().length += kModelCellBytes;
      blocks_[to.block] += blocks_.at(block).substr(at, kModelCellBytes);
    }
    std::vector<MoveBytes> moves;
    for (const FileHandle file : files)
      for (MovedRange& range : moves.emplace_back(move).ranges) range.file = file;
    return moves;
  }

  Response commit(const MoveBytes& move) {
    return lead(owner_of(slot_of(move.ranges.front().file.file)), move);
  }

  std::vector<BlockId> sparse() const {
    std::vector<BlockId> all;
    for (const auto& [group, machine] : groups)
      for (const BlockId block : sparse_blocks(machine)) all.push_back(block);
    return all;
  }

  void settle() {
    close_pack();
    clean_up();
    tidy_up();
    count_blocks();
  }

  void compact_all() {
    settle();
    for (const BlockId block : sparse())
      for (const MoveBytes& move : copy_used_cells(block)) REQUIRE(commit(move));
    settle();
  }

  void convert(const std::string& directory, const std::string& file, const char* policy) {
    must(SetLayout{directory, {.policy = *placement::Policy::parse(policy)}});
    REQUIRE(lead(kRootGroup, ConvertFiles{{{status(directory).file.file, file, {}, true}}}));
  }

  // The leader's work on a deferred mark, up to its recoding.
  void check_mark(BlockId block) {
    settle();
    REQUIRE(lead(owner_of(slot_of(block)), CheckDemands{block}));
    settle();
  }

  const Tables& tables_of(BlockId block) const {
    return groups.at(owner_of(slot_of(block))).tables();
  }
  BlockRow row(BlockId block) const { return tables_of(block).block(block).value(); }
  BlockId block_of(const std::string& path) {
    return joined().tables().file(status(path).file)->extents.at(0).block;
  }

  uint64_t listed_bytes(SnapshotNumber number) {
    uint64_t sum = 0;
    for (const auto& [group, machine] : groups) {
      const auto space = std::get<SnapshotSpace>(read(SnapshotSpaceQuery{group.value}).value());
      for (const auto& [snapshot, bytes] : space.snapshots) sum += snapshot == number ? bytes : 0;
    }
    return sum;
  }

 private:
  uint64_t cells_ = 0;
};

class SnapshotSpaceModel : RewrittenSnapshots {
 public:
  explicit SnapshotSpaceModel(uint64_t seed) : random_(seed) {
    for (int round = 0; round < 8; ++round) {
      CAPTURE(round);
      if (seed % 3 != 0 && round % 3 == 0) split_any(random_);
      for (int i = 0; i < 8; ++i) change_something();
      if (random_.chance(1, 4)) restart();
      if (random_.chance(1, 2)) compact_all();
      settle();
      verify();
    }
    compact_all();
    CHECK(sparse().empty());
    for (const auto& [number, kept] : std::exchange(kept_, {})) drop(number);
    settle();
    verify();
    CHECK_EQ(total(&Counters::old_rows), 0);
  }

 private:
  std::string any_directory() { return fmt::format("/{}", "abc"[random_.below(3)]); }
  std::string any_path() { return fmt::format("{}/{}", any_directory(), random_.below(2)); }

  // Many ranges give the file an extent tree.
  void overwrite(const std::string& path) {
    ContentChange change;
    const uint64_t count = random_.chance(1, 2) ? 40 : 3;
    for (uint64_t i = 0, at = random_.below(40); i < count; ++i, at += 2)
      change.ranges.push_back({at * kModelCellBytes, kModelCellBytes});
    must(writing(name(path), change, cells(count),
                 random_.chance(1, 2) ? Via::kPack : Via::kUpload));
  }

  void change_something() {
    first_asked = owner_of(Slot(static_cast<uint16_t>(random_.next())));
    const std::string path = any_path(), other = any_path();
    if (!read(StatQuery{path})) return put(path, cells(120), 60 * kModelCellBytes);
    const auto kept = kept_.lower_bound(random_.below(12));
    switch (random_.below(12)) {
      case 0: return void(must(Remove{path, false, true}));
      case 1: return void(ask(Truncate{path, random_.below(40) * kModelCellBytes}));
      case 2: return void(ask(Copy{.from = path, .to = other}));
      case 3: return void(ask(Rename{path, other}));
      case 4:
        return void(
            ask(RestoreEntry{.path = other, .step = RestoreStep::kLink, .linked_path = path}));
      case 5:
        if (kept == kept_.end()) return;
        drop(kept->first);
        return void(kept_.erase(kept));
      case 6:
        if (kept == kept_.end()) return;
        REQUIRE(copy_out(kept->first, kept->second.begin()->first, other));
        CHECK((bytes_of_file(status(other).file) == kept->second.begin()->second));
        return;
      case 7:
      case 8: return void(kept_[take(path.substr(0, 2))] = tree(0, path.substr(0, 2)));
      default: return overwrite(path);
    }
  }

  void verify() {
    check_all();
    std::map<std::string, std::set<SnapshotNumber>> users;  // of each cell
    const auto add = [&](SnapshotNumber number, const Tree& files) {
      for (const auto& [path, bytes] : files)
        for (size_t at = 0; at < bytes.size(); at += kModelCellBytes)
          if (bytes[at] != '\0') users[bytes.substr(at, kModelCellBytes)].insert(number);
    };
    for (const char* directory : {"/a", "/b", "/c"}) add(0, tree(0, directory));
    for (const auto& [number, files] : kept_) {
      REQUIRE((tree(number, files.begin()->first.substr(0, 2)) == files));
      add(number, files);
    }
    uint64_t held = 0;
    std::map<SnapshotNumber, uint64_t> exclusive;
    for (const auto& [cell, numbers] : users) {
      held += numbers.contains(0) ? 0 : kModelCellBytes;
      exclusive[*numbers.begin()] += numbers.size() == 1 ? kModelCellBytes : 0;
    }
    REQUIRE_EQ(total(&Counters::held_bytes), held);
    for (const auto& [number, files] : kept_) REQUIRE_EQ(listed_bytes(number), exclusive[number]);
  }

  Random random_;
  std::map<SnapshotNumber, Tree> kept_;
};

}  // namespace

TEST_CASE("snapshots keep their bytes through moves, and cost exactly their own changes") {
  for (uint64_t seed = 1; seed <= seeds_to_run(3); ++seed) {
    SUBCASE(fmt::format("seed {}", seed).c_str()) { const SnapshotSpaceModel model(seed); }
  }
}

TEST_CASE_FIXTURE(RewrittenSnapshots, "a moved block stays for an earlier export, and no longer") {
  put("/a/f", cells(100), 800);
  must(Truncate{"/a/f", 80});
  const BlockId block = block_of("/a/f");
  const SnapshotNumber kept = take("/a"), exported = take("/", SnapshotOrigin::kExport);
  convert("/a", "f", "rep-1");
  compact_all();
  CHECK_EQ(total(&Counters::old_rows), 1);  // the row of /a
  CHECK_EQ(row(block).destined_policy().text(), "rs-4-2");
  CHECK_EQ(listed_bytes(exported), 800);
  take("/", SnapshotOrigin::kExport);
  drop(exported);
  settle();
  CHECK(row(block).is_garbage());
  CHECK((tree(kept, "/a") == tree(0, "/a")));
}

TEST_CASE_FIXTURE(RewrittenSnapshots, "a block is weakened when its earlier snapshots are gone") {
  split(kRootGroup);
  for (const char* path : {"/a/f", "/b/other"}) put(path, cells(100), 800);
  must(Truncate{"/a/f", 80});
  const SnapshotNumber earlier = take("/a");
  SUBCASE("in place") {
    convert("/a", "f", "rep-1");
    CHECK_EQ(total(&Counters::old_rows), groups.size());
  }
  SUBCASE("after a rename") {
    must(Rename{"/a/f", "/b/f"});
    convert("/b", "f", "rep-1");
  }
  const std::string path = read(StatQuery{"/a/f"}) ? "/a/f" : "/b/f";
  convert("/b", "other", "rep-1");
  compact_all();
  CHECK_EQ(row(block_of("/b/other")).destined_policy().text(), "rep-1");
  const BlockId block = block_of(path);
  REQUIRE(lead(owner_of(slot_of(block)), CheckDemands{block}));
  take("/");
  settle();
  restart();
  CHECK(row(block).is_deferred());
  CHECK_EQ(row(block).destined_policy().text(), "rs-4-2");
  CHECK_EQ(total(&Counters::converting_blocks), 1);
  drop(earlier);
  check_mark(block);
  CHECK_EQ(row(block).destined_policy().text(), "rep-1");
}

TEST_CASE_FIXTURE(RewrittenSnapshots, "a postponed weakening asks again who needs the block") {
  split(kRootGroup);
  put("/a/f", cells(100), 800);
  const BlockId block = block_of("/a/f");
  const SnapshotNumber earlier = take("/a");
  convert("/a", "f", "rep-1");
  settle();
  REQUIRE(row(block).is_postponed());
  must(Rename{"/a/f", "/b/f"});
  SUBCASE("the file is in a stronger directory") {
    drop(earlier);
    check_mark(block);
    CHECK_FALSE(row(block).converts_to.has_value());
  }
  SUBCASE("only a later snapshot has it there") {
    const SnapshotNumber later = take("/b");
    must(Rename{"/b/f", "/a/f"});
    drop(earlier);
    check_mark(block);
    restart();
    CHECK(row(block).is_deferred());
    drop(later);
    check_mark(block);
    CHECK_EQ(row(block).destined_policy().text(), "rep-1");
  }
  SUBCASE("it is cancelled") {
    const uint32_t slot = slot_of(block).value;
    const auto listed = std::get<ConversionListing>(read(ConversionsQuery{slot}).value());
    REQUIRE_EQ(listed.postponed.size(), 1);
    CHECK_EQ(listed.postponed[0].bytes, 800);
    must(CancelPostponed{slot, listed.postponed[0].conversion});
    CHECK_FALSE(row(block).converts_to.has_value());
  }
}

TEST_CASE_FIXTURE(RewrittenSnapshots, "the commit of a weakening asks again who needs the block") {
  put("/a/f", cells(100), 800);
  const BlockId block = block_of("/a/f");
  convert("/a", "f", "rep-1");
  const BeginConversion begin{.block = block, .generation = row(block).generation, .attempt = 1};
  const PlacedBlock next = std::get<ConversionBegun>(lead_at(block, begin)).next;
  const CommitConversion end{block, next.generation, ClusterFixture::committed(next, 1).shards};
  std::string policy = "rs-4-2";
  SUBCASE("the file has moved") { must(Rename{"/a/f", "/b/f"}); }
  SUBCASE("a snapshot has it in a stronger directory") {
    must(Rename{"/a/f", "/b/f"});
    take("/b");
    must(Rename{"/b/f", "/a/f"});
  }
  SUBCASE("a snapshot has it in the converted directory") {
    take("/a");
    policy = "rep-1";
  }
  CHECK(std::holds_alternative<StepTaken>(lead_at(block, end)));
  check();
  count_blocks();
  restart();
  CHECK_EQ(lead(kRootGroup, end).has_value(), policy == "rep-1");
  CHECK_EQ(row(block).policy.text(), policy);
}

TEST_CASE_FIXTURE(RewrittenSnapshots, "a move does not weaken a file that has moved on") {
  put("/a/f", cells(100), 800);
  must(Truncate{"/a/f", 80});
  const BlockId block = block_of("/a/f");
  convert("/a", "f", "rep-1");
  const std::vector<MoveBytes> moves = copy_used_cells(block);
  must(Rename{"/a/f", "/b/f"});
  REQUIRE(commit(moves.at(0)));
  CHECK_EQ(row(block_of("/b/f")).destined_policy().text(), "rs-4-2");
}

TEST_CASE_FIXTURE(RewrittenSnapshots,
                  "a verdict on a weakening is void when the mark was renewed") {
  put("/a/f", cells(1), 800);
  const BlockId block = block_of("/a/f");
  take("/b");
  convert("/a", "f", "rep-1");
  const RecordSnapshotUse late{{use_of_block(tables_of(block), block)}};
  convert("/a", "f", "rs-4-2");
  CHECK_FALSE(row(block).converts_to.has_value());
  take("/a");
  convert("/a", "f", "rep-1");
  REQUIRE(lead(kRootGroup, late));
  CHECK_EQ(row(block).destined_policy().text(), "rs-4-2");
}

TEST_CASE_FIXTURE(RewrittenSnapshots,
                  "a verdict on garbage is void when a snapshot moved in since") {
  put("/a/f", cells(100), 800);
  must(Truncate{"/a/f", 80});
  must(Copy{.from = "/a/f", .to = "/b/f"});
  const BlockId block = block_of("/a/f");
  take("/");
  for (const char* path : {"/a/f", "/b/f"}) must(Remove{path, false, true});
  settle();
  const std::vector<MoveBytes> moves = copy_used_cells(block);
  REQUIRE(commit(moves.at(0)));
  const FreeHeldBlocks late{{{moves[0].block, row(moves[0].block).held_since}}};
  REQUIRE(commit(moves.at(1)));
  REQUIRE(lead(kRootGroup, late));
  CHECK_FALSE(row(moves[0].block).is_garbage());
}

TEST_CASE_FIXTURE(RewrittenSnapshots,
                  "a snapshot's inline file does not move into a weaker block") {
  must(SetInlineBytes{4096});
  for (const char* path : {"/a/f", "/b/f"}) must(PutInline{.path = path, .content = cells(300)});
  take("/a");
  for (const std::string directory : {"/a", "/b"}) {
    convert(directory, "f", "rs-2-1");
    const Tables& tables = groups.at(kRootGroup).tables();
    const FileHandle file = status(directory + "/f").file;
    CHECK_EQ(may_leave_memory(tables, file, *tables.file(file)), directory == "/b");
  }
  CHECK_LT(total(&Counters::old_row_bytes), 300);
}

TEST_CASE("an upgrade frees the dead bytes of snapshots") {
  RewrittenSnapshots fs(kSnapshotsVersion);
  fs.put("/a/f", fs.cells(100), 800);
  fs.must(Truncate{"/a/f", 80});
  const SnapshotNumber number = fs.take("/a");
  fs.compact();
  CHECK_EQ(fs.total(&Counters::block_bytes), 880);
  CHECK_FALSE(fs.read(SnapshotSpaceQuery{}).has_value());
  REQUIRE(fs.lead(kRootGroup, SetClusterVersion{kSnapshotReferencesVersion}));
  fs.compact_all();
  CHECK_EQ(fs.total(&Counters::block_bytes), 160);
  CHECK((fs.tree(number, "/a") == fs.tree(0, "/a")));
}

}  // namespace dogfs::metadata
