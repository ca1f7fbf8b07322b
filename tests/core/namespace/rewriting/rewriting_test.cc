// Tests the log entries that compact and re-encode blocks, acting as leader and chunk servers.
#include <string>
#include <vector>

#include "core/namespace/api/cluster_version.h"
#include "core/namespace/api/objects/storage_class.h"
#include "core/namespace/rules/rewriting/moves.h"
#include "core/namespace/store/local_rows.h"
#include "core/namespace/store/row_store.h"
#include "sim/mutants/mutation.h"

#include "tests/core/namespace/packs_fixture.h"
#include "tests/core/namespace/rewriting/sparse_blocks.h"

namespace dogfs::metadata {
namespace {

struct RewriteFixture : Packs {
  using Packs::Packs;

  Reply done(const Response& response) const {
    REQUIRE_MESSAGE(response.has_value(), (response ? "" : response.error().message));
    check_sound();
    return *response;
  }
  void set_policy(const std::string& directory, const char* policy) {
    done(make_directory(directory, true));
    done(ask(SetLayout{directory, {.policy = *placement::Policy::parse(policy)}}));
  }
  FileProgress step(const std::string& directory, FileProgress from = {}) {
    const FileStep one{machine.stat(directory)->id, "f", {}, true, from};
    return std::get<FileProgress>(done(lead(ConvertFiles{{one}})));
  }
  BlockRow row(BlockId block) const { return *machine.tables().block(block); }
  Response begin(BlockId block) {
    return lead(BeginConversion{block, row(block).generation, index.value, {}});
  }
  CommitConversion written(const Response& placed) const {
    const PlacedBlock next = std::get<ConversionBegun>(done(placed)).next;
    return {next.block, next.generation, committed(next, next.shards.size()).shards};
  }
  void recode(BlockId block) { done(lead(written(begin(block)))); }
  MoveBytes copy_of(std::vector<MovedRange> ranges) {
    uint64_t length = 0;
    for (MovedRange& range : ranges) range.to_offset = std::exchange(length, length + range.length);
    const CommitConversion block = written(lead(ReserveBlock{.policy = {}, .length = length}));
    return {block.block, block.shards, std::move(ranges)};
  }
  uint32_t moved(const MoveBytes& move) { return std::get<StepTaken>(done(lead(move))).entries; }
};

TEST_CASE("a cut block is emptied, also when its file is cut again meanwhile") {
  RewriteFixture fs;
  fs.done(fs.put("/f", {1000}));
  const BlockId old = fs.block_of("/f").block;
  fs.done(fs.ask(Truncate{"/f", 100}));
  CHECK_EQ(fs.machine.tables().local().rewrites().dead_bytes(), 900u);
  const MoveBytes move = fs.copy_of({{fs.file_of("/f"), old, 0, 100}});
  fs.done(fs.ask(Truncate{"/f", 60}));
  const Attributes before = *fs.machine.stat("/f");
  CHECK_EQ(fs.moved(move), 1u);
  CHECK_EQ(fs.moved(move), 0u);
  CHECK((*fs.machine.stat("/f") == before));
  CHECK(fs.row(old).is_garbage());
  CHECK_EQ(fs.machine.tables().local().rewrites().dead_bytes(), 40u);
}

TEST_CASE("a block that was cut before the upgrade is found after a restart") {
  RewriteFixture fs(kAgingVersion - 1);
  fs.done(fs.put("/f", {1000}));
  fs.done(fs.ask(Truncate{"/f", 100}));
  const BlockId block = fs.block_of("/f").block;
  CHECK_FALSE(fs.row(block).pack);
  fs.machine = *copy_through_snapshot(fs.machine, 1000);
  CHECK(fs.machine.tables().local().rewrites().contains(RewriteReason::kCut, block.value));
  fs.done(fs.lead(SetClusterVersion{kAgingVersion}));
  fs.done(fs.lead(CountLiveBytes{block, fs.file_of("/f")}));
  CHECK_EQ(sparse_blocks(fs.machine).size(), 1u);
}

TEST_CASE("a block that was cut before the upgrade is counted for the file that has it now") {
  RewriteFixture fs(kAgingVersion - 1);
  fs.done(fs.put("/f", {1000}));
  fs.done(fs.ask(Truncate{"/f", 100}));
  SUBCASE("joined") {
    fs.done(fs.put("/g", {10}));
    fs.done(fs.ask(Concatenate{"/g", {"/f"}}));
  }
  SUBCASE("copied before a restart") {
    fs.done(fs.ask(Copy{.from = "/f", .to = "/g"}));
    fs.done(fs.remove("/f"));
    fs.done(fs.lead(RemoveStep{.limit = 10}));
    fs.machine = *copy_through_snapshot(fs.machine, 1000);
  }
  fs.done(fs.lead(SetClusterVersion{kAgingVersion}));
  const RewriteIndex::Queue& cuts =
      fs.machine.tables().local().rewrites().queue(RewriteReason::kCut);
  REQUIRE_EQ(cuts.size(), 1u);
  fs.done(fs.lead(CountLiveBytes{BlockId(cuts.begin()->first.id), cuts.begin()->second.file}));
  CHECK_EQ(sparse_blocks(fs.machine).size(), 1u);
}

TEST_CASE("a transaction queues the cut block of a file that has never changed") {
  RewriteFixture fs;
  fs.done(fs.put("/f", {1000}));
  const BlockId block = fs.block_of("/f").block;
  FileRow part = *fs.machine.tables().file(fs.file_of("/f"));
  part.extents.front().length = 100;
  RowStore store;
  store.write(key::settings(), encode(fs.machine.tables().settings()));
  store.install(
      {{key::block(block), encode(fs.row(block))}, {key::file(fs.file_of("/f")), encode(part)}});
  CHECK(LocalRows(store).rewrites().contains(RewriteReason::kCut, block.value));
}

TEST_CASE("a removed file that a reader has pinned does not keep a sparse block") {
  RewriteFixture fs;
  fs.done(fs.put("/f", {1000}));
  fs.done(fs.ask(Truncate{"/f", 100}));
  const FileHandle file = fs.file_of("/f");
  const BlockId old = fs.block_of("/f").block;
  fs.done(fs.ask(HoldFile{.file = file}));
  fs.done(fs.remove("/f"));
  const MoveBytes move = fs.copy_of({{file, old, 0, 100}});
  CHECK_EQ(fs.moved(move), 1u);
  CHECK(fs.row(old).is_garbage());
  CHECK_EQ(fs.machine.locate(file, {})->blocks.at(0).block, move.block);
}

TEST_CASE("a move is refused with too few shards, a wrong range, or an expired reservation") {
  RewriteFixture fs;
  fs.done(fs.put("/f", {100}));
  const BlockId old = fs.block_of("/f").block;
  MoveBytes move = fs.copy_of({{fs.file_of("/f"), old, 0, 100}});
  SUBCASE("shards") { move.shards.pop_back(); }
  SUBCASE("no such shard") { move.shards.back().index = 99; }
  SUBCASE("range") { move.ranges[0].to_offset = UINT64_MAX; }
  SUBCASE("expired") { fs.done(fs.lead(OrderDeletion{{move.block}, {}})); }
  CHECK_FALSE(fs.lead(move).has_value());
  CHECK_EQ(fs.block_of("/f").block, old);
  fs.check_sound();
}

TEST_CASE("moved neighbours become one extent") {
  RewriteFixture fs;
  fs.done(fs.put("/f", {10, 20, 30, 40}));
  const FileLocation location = *fs.machine.locate("/f", {});
  std::vector<MovedRange> ranges;
  ranges.reserve(location.blocks.size());
  for (const LocatedBlock& block : location.blocks)
    ranges.push_back({location.file, block.block, 0, block.length});
  fs.moved(fs.copy_of(ranges));
  CHECK_EQ(fs.block_of("/f").length, 100u);
  CHECK_EQ(fs.garbage(), 4u);
}

TEST_CASE("a year of a line a minute takes few blocks, and is not rewritten for each line") {
  std::vector<Extent> log;
  uint64_t rewritten = 0;
  constexpr uint64_t kLines = uint64_t{365} * 24 * 60;
  for (uint64_t line = 0; line < kLines; ++line) {
    log.push_back({.length = 1000});
    const auto run = first_joinable_extents(std::span(log).last(std::min<size_t>(log.size(), 16)));
    if (run.empty()) continue;
    uint64_t bytes = 0;
    for (const Extent& extent : run) bytes += extent.length;
    const auto first = log.begin() + (run.data() - log.data());
    first->length = bytes;
    log.erase(first + 1, first + std::ssize(run));
    rewritten += bytes;
  }
  CHECK_LT(log.size(), 150u);
  CHECK_LT(rewritten, 20 * kLines * 1000);
}

TEST_CASE("inline bytes are shown and moved only by their fingerprint, and never those of users") {
  RewriteFixture fs;
  const std::string bytes(600, 'x');
  fs.done(fs.ask(SetInlineBytes{1000}));
  fs.done(fs.make_directory("/.users"));
  for (const std::string path : {"/f", "/guessed", "/.users/f"}) {
    fs.done(fs.put_inline(path, bytes));
    const FileHandle file = fs.file_of(path);
    const MovedRange range{
        file, {}, 0, 600, inline_fingerprint(file, path == "/guessed" ? "y" : bytes)};
    const auto shown = std::get<InlineBytes>(*fs.machine.answer(InlineBytesQuery{{range}}));
    CHECK_EQ(shown.contents.at(0) == bytes, path == "/f");
    fs.moved(fs.copy_of({range}));
    CHECK_EQ(fs.machine.stat(path)->is_inline(), path != "/f");
  }
}

TEST_CASE("a moved file joins inline files in the entry that brings its bytes") {
  RewriteFixture fs;
  const std::string bytes(600, 'x');
  fs.done(fs.ask(SetInlineBytes{1000}));
  fs.done(fs.put_inline("/moved", bytes));
  fs.done(fs.put_inline("/new", "new"));
  const FileHandle file = fs.file_of("/moved");
  fs.moved(fs.copy_of({{file, {}, 0, 600, inline_fingerprint(file, bytes)}}));
  Concatenate join{"/moved", {"/new"}};
  std::string expected = bytes + "new";
  SUBCASE("as the target") {}
  SUBCASE("as a source") {
    join = {"/new", {"/moved"}};
    expected = "new" + bytes;
  }
  const auto read_for_entry = [&] {
    join.recalled = std::get<Unfinished>(fs.done(fs.ask(join))).unread;
    REQUIRE((join.recalled == std::vector<RecalledRange>{{fs.block_of("/moved").block, 0, 600}}));
    join.recalled[0].bytes = bytes;
    --fs.request.value;  // the leader proposes the same request again
  };
  read_for_entry();
  fs.moved(fs.copy_of({{file, join.recalled[0].block, 0, 600}}));
  read_for_entry();
  join.recalled[0].bytes.pop_back();
  read_for_entry();
  const uint64_t contents = fs.machine.locate("/moved", {})->contents;
  fs.done(fs.ask(join));
  const FileLocation joined = *fs.machine.locate(join.path, {.contents = contents});
  CHECK_EQ(joined.content, expected);
  CHECK_EQ(joined.contents == contents, joined.file == file);
  CHECK_FALSE(fs.machine.stat(join.sources[0]));
  CHECK_EQ(fs.garbage(), 2u);
}

TEST_CASE("below the rewriter's cluster version a small file in blocks joins no inline file") {
  RewriteFixture fs(kAgingVersion - 1);
  fs.done(fs.put("/f", {10}));
  fs.done(fs.put_inline("/g", "new"));
  CHECK_EQ(outcome(fs.ask(Concatenate{"/f", {"/g"}})), "precondition");
}

TEST_CASE("a large file gets its stronger policy only after its last block") {
  RewriteFixture fs;
  fs.set_policy("/a", "rs-2-1");
  fs.done(fs.put("/a/f", std::vector<uint64_t>(limits::kConversionStepMax + 2, 10)));
  fs.set_policy("/a", "rs-3-3");
  const auto pass = [&] { return fs.step("/a", fs.step("/a")); };
  CHECK(pass().waiting);
  const auto blocks = fs.machine.locate("/a/f", {})->blocks;
  for (size_t i = 1; i < blocks.size(); ++i) fs.recode(blocks[i].block);
  CHECK(pass().waiting);
  CHECK_EQ(fs.machine.stat("/a/f")->policy.text(), "rs-2-1");
  fs.recode(blocks[0].block);
  CHECK_FALSE(pass().waiting);
  CHECK_EQ(fs.machine.stat("/a/f")->policy.text(), "rs-3-3");
  fs.forget_formers();
  CHECK_FALSE(fs.row(blocks[0].block).append.has_value());
}

TEST_CASE("a shared block is weakened only when all its files allow it") {
  RewriteFixture fs;
  for (const char* directory : {"/a", "/b"}) fs.set_policy(directory, "rs-4-2");
  fs.done(fs.put("/a/f", {10}));
  fs.done(fs.ask(Copy{.from = "/a/f", .to = "/b/f"}));
  const BlockId block = fs.block_of("/a/f").block;
  const bool a_first = fs.file_of("/a/f").file < fs.file_of("/b/f").file;
  const std::string first = a_first ? "/a" : "/b";
  const std::string second = a_first ? "/b" : "/a";
  fs.set_policy(first, "rs-2-1");
  fs.step(first);
  CHECK_EQ(outcome(fs.begin(block)), "precondition");
  fs.done(fs.lead(CheckDemands{block}));
  CHECK_FALSE(fs.row(block).converts_to.has_value());

  fs.set_policy(second, "rs-2-1");
  fs.step(second);
  fs.step(first);
  fs.done(fs.lead(CheckDemands{block}));
  CHECK_EQ(outcome(fs.ask(Copy{.from = "/a/f", .to = "/strong"})), "precondition");
  fs.recode(block);
  CHECK_EQ(fs.row(block).policy.text(), "rs-2-1");
}

TEST_CASE("a recoding is refused once its mark has changed, its file has gone, or a shard lacks") {
  RewriteFixture fs;
  fs.set_policy("/a", "rs-4-2");
  fs.done(fs.put("/a/f", {10}));
  fs.set_policy("/a", "rs-2-2");
  fs.step("/a");
  CommitConversion commit = fs.written(fs.begin(fs.block_of("/a/f").block));
  SUBCASE("mark") {
    fs.set_policy("/a", "rs-4-2");
    fs.step("/a");
  }
  SUBCASE("file") { fs.done(fs.remove("/a/f")); }
  SUBCASE("shard") { commit.shards.pop_back(); }
  CHECK_FALSE(fs.lead(commit).has_value());
  CHECK_EQ(fs.row(commit.block).policy.text(), "rs-4-2");
  CHECK(check_invariants(*copy_through_snapshot(fs.machine, 100)).has_value());
}

TEST_CASE("rows from before a recoding adopt its shards, and never order them deleted") {
  RewriteFixture fs;
  fs.set_policy("/a", "rs-2-1");
  fs.done(fs.put("/a/f", {10}));
  const BlockId block = fs.block_of("/a/f").block;
  StateMachine earlier = *copy_through_snapshot(fs.machine, 1000);
  fs.set_policy("/a", "rs-4-2");
  fs.step("/a");
  const PlacedBlock next = std::get<ConversionBegun>(fs.done(fs.begin(block))).next;
  SUBCASE("before its mark") {
    fs.machine = std::move(earlier);
    fs.slots = {};
  }
  SUBCASE("while it ran") {}
  fs.done(fs.lead(RaiseIncarnation{}));
  if (fs.row(block).converts_to) fs.done(fs.begin(block));
  CHECK(fs.machine.formers({}, 10).empty());
  AdoptConversion found{10, {}};
  for (const PlacedShard& shard : next.shards)
    found.shards.push_back({block, shard.index, next.generation, kFirstPlacement, shard.node, 1});
  fs.done(fs.lead(found));
  CHECK_EQ(fs.row(block).generation, next.generation);
  CHECK_EQ(fs.row(block).policy.text(), "rs-4-2");
}

TEST_CASE("a copy that a conversion does not visit has the new storage policy") {
  RewriteFixture fs;
  fs.set_policy("/a", "rep-3");
  fs.done(fs.make_directory("/a/passed", true));
  fs.done(fs.put("/a/f", {10}));
  const auto policy_of_copy = [&](const std::string& path) {
    fs.done(fs.ask(Copy{.from = "/a/f", .to = path}));
    return fs.machine.stat(path)->policy.text();
  };
  fs.set_policy("/a", "rs-2-2");
  CHECK_EQ(policy_of_copy("/a/before"), "rep-3");
  fs.done(fs.ask(ConvertTree{"/a"}));
  CHECK_EQ(policy_of_copy("/outside"), "rep-3");
  CHECK_EQ(policy_of_copy("/a/passed/unmarked"), "rs-2-2");
  CHECK(fs.step("/a").waiting);
  fs.recode(fs.block_of("/a/f").block);
  CHECK_EQ(policy_of_copy("/a/passed/recoded"), "rs-2-2");
}

TEST_CASE("a move that was planned before a mark does not undo the conversion") {
  RewriteFixture fs;
  fs.set_policy("/a", "rs-4-2");
  fs.done(fs.put("/a/f", {1000}));
  fs.done(fs.ask(Truncate{"/a/f", 100}));
  const MoveBytes move = fs.copy_of({{fs.file_of("/a/f"), fs.block_of("/a/f").block, 0, 100}});
  fs.set_policy("/a", "rs-2-2");
  fs.step("/a");
  CHECK_EQ(fs.moved(move), 0u);
}

TEST_CASE("a cancelled conversion loses its marks, unless a faster conversion has taken them") {
  RewriteFixture fs;
  fs.set_policy("/a", "rs-2-1");
  fs.done(fs.put("/a/f", {10}));
  fs.set_policy("/a", "rs-4-2");
  const InodeId paused = fs.machine.stat("/a")->id;
  const BlockId block = fs.block_of("/a/f").block;
  const auto visit = [&](InodeId conversion) {
    fs.done(fs.lead(ConvertFiles{{{.directory = paused, .name = "f", .conversion = conversion}}}));
  };
  fs.done(fs.ask(ConvertTree{"/a", 0}));
  visit(paused);
  fs.done(fs.lead(WithdrawMarks{paused, {block}}));  // late, from an earlier run
  fs.machine = *copy_through_snapshot(fs.machine, 1000);
  CHECK(fs.machine.tables().local().rewrites().marked().contains(paused));
  const CommitConversion commit = fs.written(fs.begin(block));
  bool taken = false;
  SUBCASE("alone") {}
  SUBCASE("below a running conversion") {
    fs.done(fs.ask(ConvertTree{"/", 5}));
    visit(kRootDirectory);
    visit(paused);
    taken = true;
  }
  CHECK_EQ(outcome(ask_as(fs, {"alice", {}}, CancelConversion{"/a"})), "denied");
  fs.done(fs.ask(CancelConversion{"/a"}));
  CHECK(fs.ask(CancelConversion{"/a"}).error().is(Code::kNotFound));
  fs.done(fs.lead(WithdrawMarks{paused, {block}}));
  CHECK_EQ(fs.lead(commit).has_value(), taken);
  CHECK_EQ(fs.row(block).policy.text(), std::string(taken ? "rs-4-2" : "rs-2-1"));
  CHECK_EQ(fs.machine.counters().converting_blocks, 0u);
}

TEST_CASE("a conversion that was started again is not ended by the earlier run") {
  RewriteFixture fs;
  fs.done(fs.ask(ConvertTree{"/", 5}));
  const uint64_t first = fs.index.value;
  fs.done(fs.ask(ConvertTree{"/", 0}));
  fs.done(fs.lead(FinishConversion{kRootDirectory, first, 0, kSlots - 1}));
  CHECK_EQ(fs.machine.counters().conversions, 1u);
  fs.done(fs.lead(FinishConversion{kRootDirectory, first + 1, 0, kSlots - 1}));
  CHECK_EQ(fs.machine.counters().conversions, 0u);
  CHECK_EQ(outcome(ask_as(fs, {"alice", {}}, ConvertTree{"/"})), "denied");
}

struct TransitionFixture : RewriteFixture {
  TransitionFixture() {
    for (uint32_t i = 7; i <= 12; ++i) done(lead(hard_disk_server(i)));
  }
  static RegisterNode hard_disk_server(uint32_t number) {
    RegisterNode slow = server(number);
    slow.device_class = placement::DeviceClass::kHdd;
    return slow;
  }
  FileProgress transition(const std::string& path, FileProgress from = {}) {
    return std::get<FileProgress>(
        done(lead(TransitionFile{file_of(path), 0, "STANDARD_IA", from})));
  }
  std::string class_of(const std::string& path) const {
    const FileRow file = machine.tables().file(file_of(path)).value();
    return storage_class_of(file.attributes.labels) + ' ' + file.policy.text();
  }
};

TEST_CASE("device classes need cluster version 20") {
  RewriteFixture fs(kDeviceClassesVersion - 1);
  const placement::Policy slow = *placement::Policy::parse("rep-1@hdd");
  CHECK_EQ(outcome(fs.lead(TransitionFixture::hard_disk_server(7))), "unsupported");
  CHECK_EQ(outcome(fs.ask(SetLayout{"/", {.policy = slow}})), "unsupported");
  CHECK_EQ(outcome(fs.ask(PutInline{.path = "/f", .policy = slow})), "unsupported");
}

TEST_CASE("an object gets its storage class when its last block has moved, and keeps it") {
  TransitionFixture fs;
  fs.set_policy("/d", "rs-4-2");
  fs.done(fs.put("/d/f", std::vector<uint64_t>(limits::kConversionStepMax + 1, 1000)));
  const std::vector<Extent> extents = fs.machine.tables().file(fs.file_of("/d/f"))->extents;
  CHECK(fs.transition("/d/f", fs.transition("/d/f")).waiting);
  for (size_t i = 1; i < extents.size(); ++i) fs.recode(extents[i].block);
  CHECK(fs.transition("/d/f", fs.transition("/d/f")).waiting);
  CHECK_EQ(fs.class_of("/d/f"), "STANDARD rs-4-2");
  fs.recode(extents[0].block);
  CHECK_FALSE(fs.transition("/d/f", fs.transition("/d/f")).waiting);
  CHECK_EQ(fs.class_of("/d/f"), "STANDARD_IA rs-4-2@hdd");
  CHECK_EQ(fs.machine.stat("/d/f")->changes, 0u);

  fs.set_policy("/d", "rs-3-3");
  fs.step("/d");
  CHECK_EQ(fs.row(extents[0].block).destined_policy().text(), "rs-3-3@hdd");
}

// A cold object on six hard disks, in a cluster whose default class has eight servers.
struct NarrowClassFixture : TransitionFixture {
  NarrowClassFixture() {
    for (const uint32_t number : {13, 14}) done(lead(server(number)));
    set_policy("/d", "rs-4-2");
    done(put("/d/f", {1000}));
    block = block_of("/d/f").block;
    transition("/d/f");
    recode(block);
    REQUIRE_FALSE(transition("/d/f").waiting);
  }
  std::string policy_after_walk(const char* policy) {
    set_policy("/d", policy);
    step("/d");
    return row(block).destined_policy().text();
  }
  std::string policy_after_block_step(const char* policy) {
    done(lead(ConvertBlocks{{block}, *placement::Policy::parse(policy), true}));
    return row(block).destined_policy().text();
  }

  BlockId block;
};

TEST_CASE("a conversion gives no block more shards than its class has servers") {
  for (const auto convert :
       {&NarrowClassFixture::policy_after_walk, &NarrowClassFixture::policy_after_block_step}) {
    NarrowClassFixture fs;
    CHECK_EQ((fs.*convert)("rs-6-2"), "rs-4-2@hdd");
    CHECK_EQ((fs.*convert)("rs-3-3"), "rs-3-3@hdd");
    CHECK_EQ((fs.*convert)("rs-4-4"), "rs-4-4");
  }
}

#ifdef DOGFS_MUTANTS
TEST_CASE("a conversion in a narrow class finds its mutant") {
  mutation::plant("M9206");
  CHECK_EQ(NarrowClassFixture().policy_after_block_step("rs-4-4"), "rs-4-4@hdd");
  mutation::plant("");
}
#endif

TEST_CASE("a transition gives one event, when the object gets its storage class") {
  TransitionFixture fs;
  fs.set_policy("/d", "rs-4-2");
  fs.done(fs.put("/d/f", {1000}));
  fs.done(fs.ask(WatchBucket{"/d"}));
  const auto events_after_step = [&] {
    fs.done(fs.lead(TransitionFile{fs.file_of("/d/f"), 0, "STANDARD_IA", {}, {{{"d"}, "f"}}}));
    const EventsQuery query{.bucket = "d", .limit = 9, .knows_all_kinds = true};
    return std::get<EventPage>(fs.machine.answer(query, nullptr).value()).events;
  };
  CHECK(events_after_step().empty());
  fs.recode(fs.block_of("/d/f").block);
  CHECK_EQ(event_name(events_after_step().at(0).kind), "s3:LifecycleTransition");
  CHECK_EQ(events_after_step().size(), 1);
}

TEST_CASE("a shared block moves with the last of its files") {
  TransitionFixture fs;
  fs.done(fs.put("/old", {1000}));
  fs.done(fs.ask(Copy{.from = "/old", .to = "/new"}));
  const BlockId block = fs.block_of("/old").block;
  CHECK(fs.transition("/old").waiting);
  CHECK_EQ(fs.class_of("/old"), "STANDARD_IA rs-4-2");
  CHECK_EQ(fs.row(block).destined_policy().text(), "rs-4-2");
  SUBCASE("the other file gets old") { CHECK(fs.transition("/new").waiting); }
  SUBCASE("the other file is replaced") {
    fs.done(fs.put("/new", {10}));
    CHECK(fs.transition("/old").waiting);
  }
  fs.recode(block);
  CHECK_FALSE(fs.transition("/old").waiting);
  CHECK_EQ(fs.class_of("/old"), "STANDARD_IA rs-4-2@hdd");
}

TEST_CASE("a change of class ends a drain, and a restart does not") {
  TransitionFixture fs;
  RegisterNode server = TransitionFixture::hard_disk_server(7);
  const placement::ClusterMap& map = fs.machine.cluster_map();
  server.node = map.find(server.name)->id;
  fs.done(fs.lead(SetNodeState{.node = server.node, .state = placement::NodeState::kDraining}));
  fs.done(fs.lead(server));
  CHECK((map.find(server.node)->state == placement::NodeState::kDraining));
  server.device_class = placement::DeviceClass::kSsd;
  fs.done(fs.lead(server));
  CHECK((map.find(server.node)->state == placement::NodeState::kLive));
}

TEST_CASE("a transition refuses a changed file, and a class without servers") {
  RewriteFixture fs;
  fs.done(fs.put("/f", {1000}));
  CHECK_EQ(outcome(fs.lead(TransitionFile{fs.file_of("/f"), 1, "STANDARD"})), "not_found");
  CHECK_EQ(outcome(fs.lead(TransitionFile{fs.file_of("/f"), 0, "GLACIER_IR"})), "precondition");
  CHECK_EQ(outcome(fs.lead(TransitionFile{fs.file_of("/f"), 0, "CHEAP"})), "invalid");
}

TEST_CASE("a small object leaves its pack, and the other files stay") {
  TransitionFixture fs;
  const AppendOpened pack = fs.begun();
  REQUIRE_EQ(fs.pack("/old", pack, 0, 500), "ok");
  REQUIRE_EQ(fs.pack("/hot", pack, 500, 500), "ok");
  CHECK_FALSE(fs.transition("/old").leaves_pack_for.has_value());
  fs.settle(pack, 1000);
  const placement::Policy slow = fs.transition("/old").leaves_pack_for.value();
  const auto& queue = fs.machine.tables().local().rewrites().queue(RewriteReason::kTransition);
  CHECK_EQ(queue.size(), 1u);
  const CommitConversion block = fs.written(fs.lead(ReserveBlock{.policy = slow, .length = 500}));
  MoveBytes move{block.block, block.shards, {{fs.file_of("/old"), pack.block.block, 0, 500}}};
  CHECK_EQ(fs.moved(move), 0u);
  move.changes_class = true;
  CHECK_EQ(fs.moved(move), 1u);
  CHECK(queue.empty());
  CHECK_FALSE(fs.transition("/old").waiting);
  CHECK_EQ(fs.class_of("/old"), "STANDARD_IA rs-4-2@hdd");
  CHECK_EQ(fs.row(fs.block_of("/hot").block).destined_policy().text(), "rs-4-2");
}

}  // namespace
}  // namespace dogfs::metadata
