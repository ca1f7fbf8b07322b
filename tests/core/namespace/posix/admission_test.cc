// Tests that files obey their directory's settings when features combine, in one group and in many.

#include <functional>

#include "core/namespace/api/objects/lock_labels.h"
#include "core/namespace/rules/objects/unfinished_versions.h"

#include "tests/core/namespace/posix/posix_fixture.h"

#include "tests/doctest.h"

namespace dogfs::metadata {
namespace {

class AdmittingCluster : public PosixFixture {
 public:
  explicit AdmittingCluster(uint64_t splits) {
    Random random(splits);
    for (const char* path : {"/top/a", "/top/b", "/other"}) must(MakeDirectory{.path = path});
    for (uint64_t i = 0; i < splits; ++i) split_any(random);
  }

  std::string tries(const Operation& operation) { return verdict_of(ask(operation)); }
  Attributes stat(const std::string& path) {
    return std::get<Attributes>(read(StatQuery{path}).value());
  }
  void set_policy(const std::string& path, const char* policy) {
    must(SetLayout{.path = path, .layout = {.policy = placement::Policy::parse(policy).value()}});
  }
  void link(const std::string& from, const std::string& to) {
    change(LinkEntry{.path = to, .linked = name(from)});
  }
  void retain(const char* rule = "<Mode>COMPLIANCE</Mode><Days>1</Days>") {
    keep_versions();
    must(
        SetAttributes{.path = "/top",
                      .labels = {{LabelKind::kXattr, std::string(kLockConfigurationLabel), rule}}});
  }
  static ObjectName key(const std::string& key, const std::string& id = "") {
    return {{.name = "top"}, key, id};
  }
  ObjectVersion version(const std::string& name, const std::string& id = "") {
    return std::get<ObjectFound>(read(ObjectQuery{key(name, id)}).value()).object.value();
  }
  uint64_t used(const std::string& path) {
    return std::get<DirectoryUse>(read(UseQuery{path}).value()).use.bytes;
  }
  std::string tries_length(const InodeName& file, uint64_t length) {
    return tries(WriteInode{.inode = file, .bytes = {{.length = length}}});
  }
  void end_unclaimed() {
    for (const auto& [id, group] : groups) {
      const Tables& tables = group.tables();
      std::vector files(tables.local().posix().lingering().begin(),
                        tables.local().posix().lingering().end());
      for (const auto& [file, directory] : tables.local().usage().unfinished())
        if (pause_of_unclaimed_version(tables, file)) files.push_back(file);
      REQUIRE(lead(id, EndLingering{files}));
    }
  }
};

void in_each_cluster(const std::function<void(AdmittingCluster&)>& test) {
  for (const uint64_t splits : {0, 6}) {
    CAPTURE(splits);
    AdmittingCluster fs(splits);
    test(fs);
    fs.check_all();
  }
}

TEST_CASE("no operation shares blocks that are weaker than its directory") {
  in_each_cluster([](AdmittingCluster& fs) {
    fs.set_policy("/top/a", "rep-1");
    fs.put("/top/a/weak", "weak", 2);
    fs.put("/top/b/strong", std::string(200, 's'), 100);  // too long to become inline
    for (const Operation& operation : std::vector<Operation>{
             Copy{.from = "/top/a/weak", .to = "/top/b/f"},
             Copy{.from = "/top/a/weak", .to = "/top/b/f", .steps = CopySteps{.blocks = 1}},
             CopyObject{.from = AdmittingCluster::key("a/weak"),
                        .to = {AdmittingCluster::key("b/f")}},
             Concatenate{"/top/b/strong", {"/top/a/weak"}}}) {
      const Response answer = fs.ask(operation);
      CHECK((!answer && answer.error().is(ErrorReason::kWeakerBlocks)));
    }
    const ContentChange range{.ranges = {{0, 4}}, .copied = CopiedPayload{fs.name("/top/a/weak")}};
    CHECK_EQ(fs.tries(WriteInode{.inode = fs.create("/top/b/f"), .bytes = range}),
             verdict_of(Obstacle::kCrossDevice));
    fs.must(Copy{.from = "/top/b/strong", .to = "/top/a/f"});
    CHECK_EQ(fs.stat("/top/a/f").policy.text(), "rs-4-2");
  });
}

TEST_CASE("a moved or linked file shows its weak blocks until they are overwritten") {
  in_each_cluster([](AdmittingCluster& fs) {
    fs.set_policy("/top/a", "rep-1");
    fs.put("/top/a/f", "weak", 2);
    fs.link("/top/a/f", "/top/b/link");
    fs.must(Rename{"/top/a/f", "/top/b/f"});
    for (const uint64_t offset : {0, 2}) {
      CHECK_EQ(fs.stat("/top/b/link").policy.text(), "rep-1");
      fs.change(fs.writing(fs.name("/top/b/f"), {.ranges = {{offset, 2}}}, "xx",
                           PosixFixture::Via::kUpload));
    }
    CHECK_EQ(fs.stat("/top/b/link").policy.text(), "rs-4-2");
  });
}

TEST_CASE("a file shows blocks that are stronger than its directory") {
  in_each_cluster([](AdmittingCluster& fs) {
    fs.set_policy("/top/a", "rep-1");
    fs.put("/top/b/strong", "strong", 2);
    const ContentChange range{.ranges = {{0, 4}},
                              .copied = CopiedPayload{fs.name("/top/b/strong")}};
    fs.change(WriteInode{.inode = fs.create("/top/a/f"), .bytes = range});
    CHECK_EQ(fs.stat("/top/a/f").policy.text(), "rs-4-2");
  });
}

TEST_CASE("a moved object stays the file that a mount has open") {
  in_each_cluster([](AdmittingCluster& fs) {
    fs.put("/top/a/f", "open", 2);
    const FileHandle file = fs.name("/top/a/f").file;
    const auto move = [&](const std::string& from, const std::string& to) {
      fs.must(CopyObject{
          .from = AdmittingCluster::key(from), .to = {AdmittingCluster::key(to)}, .move = true});
      CHECK(fs.name("/top/" + to).file == file);
    };
    move("a/f", "b/f");
    fs.retain();
    const ObjectVersion kept = fs.version("b/f");
    move("b/f", "a/g");
    CHECK(fs.version("b/f", "null").modified == kept.modified);
  });
}

TEST_CASE("a write into a deduplicated block leaves it to other files, until it is compacted") {
  in_each_cluster([](AdmittingCluster& fs) {
    fs.must(SetLayout{.path = "/top", .layout = {.content_mode = ContentMode::kDedup}});
    const KnownBlock known{500, Sha256::of("equal")};
    const auto put_shares = [&](const std::string& path) {
      const auto upload = std::get<UploadStarted>(fs.must(StartUpload{.path = path}));
      const Reply used = fs.must(UseBlocks{upload.file, upload.epoch, 0, {known}});
      const bool shares = std::get<BlocksUsed>(used).blocks == 1;
      if (!shares) fs.fill(upload, std::string(500, 'x'), 500, known.digest);
      fs.must(Publish{.file = upload.file, .epoch = upload.epoch, .path = path, .length = 500});
      fs.check_all();
      return shares;
    };
    put_shares("/top/a/f");
    fs.change(WriteInode{.inode = fs.name("/top/a/f"), .bytes = {{.length = 10}}});
    CHECK(put_shares("/top/b/f"));
    CHECK_EQ(fs.compact(), 0);
    fs.must(Remove{"/top/b/f"});
    fs.clean_up();
    CHECK_EQ(fs.compact(), 1);
    CHECK_FALSE(put_shares("/top/b/f"));
  });
}

TEST_CASE("hard links bring no bytes past a quota") {
  in_each_cluster([](AdmittingCluster& fs) {
    fs.put("/top/f", "large", 5);
    fs.link("/top/f", "/top/a/link");
    fs.must(SetQuota{"/top/b", {.bytes = 1}});
    CHECK_EQ(fs.tries(LinkEntry{.path = "/top/b/f", .linked = fs.name("/top/f")}),
             verdict_of(Obstacle::kCrossDevice));
    CHECK_EQ(fs.tries(Rename{"/top/a/link", "/top/b/f"}), "precondition");
    CHECK_EQ(fs.tries(Rename{"/top/a", "/top/b/a"}), "precondition");
    fs.must(SetQuota{"/top/a", {.bytes = 8}});
    CHECK_EQ(fs.tries(WriteInode{.inode = fs.name("/top/f"), .bytes = {{.length = 9}}}),
             verdict_of(Obstacle::kQuota));
  });
}

TEST_CASE("a quota regains no bytes that a hard link keeps") {
  in_each_cluster([](AdmittingCluster& fs) {
    fs.must(MakeDirectory{.path = "/top/a/tree"});
    fs.put("/top/a/tree/f", "large", 5);
    fs.put("/top/next", "large", 5);
    fs.must(SetQuota{"/top/a", {.bytes = 8}});
    fs.link("/top/a/tree/f", "/top/a/link");
    const ObjectWrite object{AdmittingCluster::key("a/tree/f")};
    for (const Operation& operation : std::vector<Operation>{
             PutInline{.path = "/top/a/tree/f", .content = "large"},
             PutInline{.content = "large", .object = object}, Rename{"/top/next", "/top/a/tree/f"},
             CopyObject{.from = AdmittingCluster::key("a/link"),
                        .to = {AdmittingCluster::key("a/moved")},
                        .move = true}})
      CHECK_EQ(fs.tries(operation), "no_space");
    CHECK_EQ(fs.tries(Rename{"/top/a/tree", "/top/tree"}), "too_large");
    fs.must(Rename{"/top/a/link", "/top/a/tree/link"});
    CHECK_EQ(fs.tries(Rename{"/top/a/tree", "/top/tree"}), "ok");
  });
}

TEST_CASE("a tree enters another encrypted directory only without plain files") {
  in_each_cluster([](AdmittingCluster& fs) {
    fs.put("/top/a/plain", "plain", 5);
    fs.encrypt("/top");
    fs.encrypt("/other");
    fs.put("/top/a/secret", "secret", 100);
    const MoveEntry move{.from = "/top/a", .to = "/other/a"};
    CHECK_EQ(fs.tries(move), verdict_of(Obstacle::kCrossDevice));
    fs.must(Remove{"/top/a/plain"});
    CHECK_EQ(fs.tries(move), "ok");
  });
}

TEST_CASE("no hard link changes a version, and the last name takes writes again") {
  for (const bool moves_first_name : {false, true})
    in_each_cluster([&](AdmittingCluster& fs) {
      const std::string first = moves_first_name ? "/top/a/f" : "/top/f";
      fs.put(first, "old", 3);
      fs.link(first, moves_first_name ? "/top/f" : "/top/a/f");
      fs.must(Rename{"/top/a", "/other/a"});
      fs.keep_versions();
      const WriteInode cut{.inode = fs.name("/other/a/f"), .bytes = {{.length = 1}}};
      CHECK_EQ(fs.tries(cut), verdict_of(Obstacle::kNotPermitted));
      CHECK_EQ(fs.tries(Truncate{"/other/a/f", 1}), "precondition");
      fs.must(Remove{"/top/f"});
      CHECK_EQ(fs.change(cut).status.links, 1);
      CHECK_EQ(fs.bytes_of_file(fs.version("f", "null").file), "old");
    });
}

TEST_CASE("a mount's version gets its retention however it ends, even without the default") {
  const std::vector<std::function<void(AdmittingCluster&)>> endings{
      [](auto& fs) { fs.put("/top/f", "next", 4); },
      [](auto& fs) { fs.must(Remove{"/top/f"}); },
      [](auto& fs) { fs.must(Rename{"/top/f", "/other/f"}); },
      [](auto& fs) { fs.must(Truncate{"/top/f", 1}); },
      [](auto& fs) { fs.write(fs.name("/top/f"), 0, "another writer"); },
      [](auto& fs) { fs.end_unclaimed(); }};
  for (const auto& end : endings)
    in_each_cluster([&](AdmittingCluster& fs) {
      fs.retain();
      const InodeName file = fs.create("/top/f", 1);
      const WallTime long_ago{-100'000'000'000};
      fs.change(
          WriteInode{.inode = file, .bytes = {{.length = 4}}, .changed = long_ago, .writer = 1});
      const std::string id = fs.version("f").version;
      fs.retain("");
      CHECK_EQ(fs.tries(DeleteObject{AdmittingCluster::key("f", id)}), "denied");
      CHECK_EQ(fs.tries(Remove{.path = "/top", .recursive = true}), "denied");
      const FileHandle claim = fs.change(ClaimFile{file}).claim;
      fs.end_unclaimed();
      CHECK_FALSE(counts_as_locked(fs.version("f").labels));
      fs.must(AbandonUpload{claim, kClaimEpoch});
      fs.restart();
      end(fs);
      CHECK(counts_as_locked(fs.version("f", id).labels));
    });
}

TEST_CASE("a version that appends made gets its retention when it is removed") {
  in_each_cluster([](AdmittingCluster& fs) {
    fs.retain();
    fs.must(OpenAppend{.path = "/top/log", .create = true});
    const std::string id = fs.version("log").version;
    CHECK_EQ(fs.tries(DeleteObject{AdmittingCluster::key("log", id)}), "denied");
    fs.must(Remove{"/top/log"});
    CHECK(counts_as_locked(fs.version("log", id).labels));
  });
}

TEST_CASE("a pause finishes a version of appends, and their writer goes on in a new version") {
  in_each_cluster([](AdmittingCluster& fs) {
    fs.retain();
    const auto log =
        std::get<AppendOpened>(fs.must(OpenAppend{.path = "/top/log", .create = true}));
    REQUIRE(fs.lead(fs.owner_of(slot_of(log.file.file)),
                    BeginSeal{.file = log.file, .block = log.block.block}));
    const std::string id = fs.version("log").version;
    for (const bool is_finished : {false, true}) {
      fs.wall.nanoseconds += kAppendPauseSeconds / 2 * 1'000'000'000;
      fs.end_unclaimed();
      CHECK_EQ(counts_as_locked(fs.version("log").labels), is_finished);
    }
    const Reply again = fs.must(OpenAppend{.path = "/top/log", .continues = true});
    CHECK(std::get<AppendOpened>(again).file == log.file);
    CHECK_NE(fs.version("log").version, id);
    CHECK(counts_as_locked(fs.version("log", id).labels));
  });
}

TEST_CASE("neither a shorter retention nor encryption in place frees an unfinished version") {
  in_each_cluster([](AdmittingCluster& fs) {
    fs.retain();
    const InodeName file = fs.create("/top/f", 1);
    const Label label = RetentionRequest{.mode = RetentionMode::kCompliance, .until = 5}.label();
    const LabelChange shorter{label.kind, label.name, label.value};
    for (const Operation& operation :
         std::vector<Operation>{ChangeObject{AdmittingCluster::key("f"), {shorter}},
                                SetAttributes{.path = "/top/f", .labels = {shorter}},
                                WriteInode{.inode = file, .change = {.label = shorter}},
                                PutInline{.path = "/top/f",
                                          .condition = PublishCondition::kRewrite,
                                          .version = fs.version("f").file_version(),
                                          .key = KeyReference{.ring_key = 1}}})
      CHECK_EQ(fs.tries(operation), "denied");
  });
}

TEST_CASE("appends keep the strongest default under which they were written") {
  in_each_cluster([](AdmittingCluster& fs) {
    for (const char* rule :
         {"", "<Mode>GOVERNANCE</Mode><Days>1</Days>", "<Mode>COMPLIANCE</Mode><Days>9</Days>",
          "<Mode>GOVERNANCE</Mode><Days>2</Days>", ""}) {
      fs.retain(rule);
      const auto log = std::get<AppendOpened>(
          fs.must(OpenAppend{.path = "/top/log", .create = true, .continues = true}));
      REQUIRE(fs.lead(fs.owner_of(slot_of(log.file.file)),
                      BeginSeal{.file = log.file, .block = log.block.block}));
    }
    const std::string id = fs.version("log").version;
    CHECK_EQ(
        fs.tries(DeleteObject{.name = AdmittingCluster::key("log", id), .bypass_governance = true}),
        "denied");
    fs.must(Remove{"/top/log"});
    CHECK_EQ(retention_of(fs.version("log", id).labels).value().until, 9 * 86'400);
  });
}

TEST_CASE("a new date of a locked file goes into a new version, or is refused") {
  in_each_cluster([](AdmittingCluster& fs) {
    fs.retain();
    fs.put("/top/f", "signed", 2);
    for (const Operation& touch : std::vector<Operation>{
             SetAttributes{.path = "/top/f", .modified = WallTime{77}},
             WriteInode{
                 .inode = fs.name("/top/f"), .change = {.modified = WallTime{88}}, .writer = 1}}) {
      const ObjectVersion before = fs.version("f");
      CHECK_EQ(fs.tries(touch), "ok");
      CHECK(fs.version("f", before.version).modified == before.modified);
      CHECK(fs.version("f").modified != before.modified);
      CHECK(counts_as_locked(fs.version("f").labels));
      CHECK_EQ(fs.bytes_of_file(fs.version("f").file), "signed");
    }
    fs.must(PutInline{
        .path = "/other/held",
        .attributes = {.labels = {{LabelKind::kXattr, std::string(kLegalHoldLabel), "ON"}}}});
    CHECK_EQ(fs.tries(SetAttributes{.path = "/other/held", .modified = WallTime{77}}), "denied");
    CHECK_EQ(
        fs.tries(WriteInode{.inode = fs.name("/other/held"), .change = {.modified = WallTime{77}}}),
        verdict_of(Obstacle::kNotPermitted));
  });
}

TEST_CASE("only the date of a default retention follows a clock that was ahead") {
  in_each_cluster([](AdmittingCluster& fs) {
    constexpr int64_t kDay = 86'400;
    const auto day_of_end = [&](const char* key, int64_t today) {
      fs.wall = {today * kDay * 1'000'000'000};
      const FileHandle file = fs.version(key).file;
      REQUIRE(fs.lead(fs.owner_of(slot_of(file.file)), RedateRetentions{{file}}));
      return retention_of(fs.version(key).labels).value().until / kDay;
    };
    fs.retain();
    fs.wall = {3000 * kDay * 1'000'000'000};
    for (const char* path : {"/top/default", "/top/chosen"}) fs.put(path, "paid", 4);
    const Label longer =
        RetentionRequest{RetentionMode::kCompliance, 3005 * kDay, 3000 * kDay}.label();
    fs.must(
        ChangeObject{AdmittingCluster::key("chosen"), {{longer.kind, longer.name, longer.value}}});
    fs.restart();
    CHECK_EQ(day_of_end("chosen", 10), 3005);
    CHECK_EQ(day_of_end("default", 10), 11);
    fs.wall = {20 * kDay * 1'000'000'000};
    CHECK_EQ(
        fs.tries(DeleteObject{AdmittingCluster::key("default", fs.version("default").version)}),
        "denied");
    CHECK_EQ(day_of_end("default", 3000), 3001);
  });
}

TEST_CASE("a file counts under a live link while its first name is in the trash") {
  in_each_cluster([](AdmittingCluster& fs) {
    fs.must(SetTrash{60});
    fs.must(SetQuota{"/top", {.bytes = 6}});
    fs.put("/top/a/f", "film", 2);
    fs.link("/top/a/f", "/top/b/f");
    const FileHandle file = fs.name("/top/a/f").file;
    fs.must(Remove{.path = "/top/a", .recursive = true});
    for (const auto& [group, machine] : fs.groups) REQUIRE(fs.lead(group, ChargeLiveLinks{{file}}));
    CHECK_EQ(fs.used("/top"), 4);
    CHECK_EQ(fs.used("/.trash"), 0);
    CHECK_EQ(fs.status("/top/b/f").links, 2);
    CHECK_EQ(fs.tries_length(fs.create("/top/g"), 3), verdict_of(Obstacle::kQuota));
  });
}

TEST_CASE("a removed file counts for its quota until it is closed") {
  const std::vector<std::vector<Operation>> removals{
      {Remove{"/top/a/f"}, Remove{"/top/a"}},
      {SetTrash{60}, Remove{"/top/a/f"}},
      {PutInline{.path = "/top/a/f"}},
      {Rename{"/top/a/f", "/top/b/f"}, DeleteObject{AdmittingCluster::key("b/f")}}};
  for (const auto& removal : removals)
    for (const bool claims_first : {true, false})
      in_each_cluster([&](AdmittingCluster& fs) {
        fs.must(SetQuota{"/top", {.bytes = 100}});
        const InodeName file = fs.create("/top/a/f");
        CHECK_EQ(fs.tries_length(file, 40), "ok");
        FileHandle claim = claims_first ? fs.change(ClaimFile{file}).claim : FileHandle();
        for (const Operation& operation : removal) fs.must(operation);
        CHECK_EQ(fs.tries_length(file, 101), verdict_of(Obstacle::kQuota));
        if (!claims_first) claim = fs.change(ClaimFile{file}).claim;
        CHECK_EQ(fs.used("/top"), 40);
        CHECK_EQ(fs.tries_length(file, 99), "ok");
        fs.check_all();
        fs.restart();
        for (const char* other : {"/top/g", "/top/h", "/top/b/i"})
          CHECK_EQ(fs.tries_length(fs.create(other), 2), verdict_of(Obstacle::kQuota));
        fs.must(AbandonUpload{claim, kClaimEpoch});
        CHECK_EQ(fs.tries_length(fs.name("/top/g"), 100), "ok");
      });
}

TEST_CASE("a removed open file counts once, for the quota of its last directory") {
  for (const std::string last : {"/top/a", "/top/b"})
    in_each_cluster([&](AdmittingCluster& fs) {
      fs.must(SetTrash{60});
      fs.must(SetQuota{"/top/a", {.bytes = 100}});
      const InodeName file = fs.create("/top/a/f");
      fs.change(ClaimFile{file});
      fs.must(Rename{"/top/a/f", last + "/g"});
      fs.must(Remove{last + "/g"});
      CHECK_EQ(fs.tries_length(file, 70), "ok");
      CHECK_EQ(fs.used("/top/a"), last == "/top/a" ? 70 : 0);
      fs.check_all();
    });
}

TEST_CASE("no query shows the labels of a file that the caller may not read") {
  AdmittingCluster fs(0);
  fs.must(PutInline{
      .path = "/top/a/pay",
      .attributes = {
          .owner = "ada", .mode = 0600, .labels = {{LabelKind::kXattr, "note", "private"}}}});
  const StateMachine& state = fs.groups.begin()->second;
  for (const Asker& asker : {Asker{"ada", {}}, Asker{"bob", {}}}) {
    const size_t shown = asker.user == "ada" ? 1 : 0;
    CHECK_EQ(state.stat("/top/a/pay", &asker)->inode.labels.size(), shown);
    CHECK_EQ(state.inspect({.path = "/top/a/pay", .labels = true}, &asker)->labels.size(), shown);
    const auto listed = state.list({.path = "/top/a", .labels = {"note"}}, &asker);
    CHECK_EQ(listed->entries.at(0).attributes.inode.labels.size(), shown);
  }
}

TEST_CASE("a directory that was given an owner outlasts its last object") {
  AdmittingCluster fs(0);
  fs.must(PutInline{.object = ObjectWrite{AdmittingCluster::key("in/f")}});
  fs.must(SetAttributes{.path = "/top/in", .owner = "ada"});
  fs.must(DeleteObject{AdmittingCluster::key("in/f")});
  CHECK_EQ(fs.status("/top/in").owner, "ada");
}

TEST_CASE("a put keeps the owner of a file without a mode") {
  AdmittingCluster fs(0);
  fs.must(PutInline{.path = "/top/f", .attributes = {.owner = "ada"}});
  fs.must(PutInline{.object = ObjectWrite{AdmittingCluster::key("f")}});
  CHECK_EQ(fs.status("/top/f").owner, "ada");
}

TEST_CASE("a replacement keeps a private file private, unless it names a mode") {
  in_each_cluster([](AdmittingCluster& fs) {
    fs.must(PutInline{.path = "/top/public", .attributes = {.mode = 0666}});
    const ObjectWrite object{AdmittingCluster::key("f")};
    for (const Operation& operation : std::vector<Operation>{
             PutInline{.path = "/top/f"}, PutInline{.object = object},
             Copy{.from = "/top/public", .to = "/top/f"},
             CopyObject{.from = AdmittingCluster::key("public"), .to = object}}) {
      fs.must(PutInline{.path = "/top/f", .attributes = {.owner = "ada", .mode = 04700}});
      CHECK_EQ(fs.status("/top/f").mode, 04700);
      fs.must(operation);
      CHECK_EQ(fs.status("/top/f").owner, "ada");
      CHECK_EQ(fs.status("/top/f").mode, 0700);
    }
  });
}

TEST_CASE("no writer gets a program that runs as another user or group") {
  AdmittingCluster fs(0);
  fs.must(PutInline{.path = "/top/more", .content = "more"});
  for (const Operation& operation : std::vector<Operation>{
           Truncate{"/top/f", 1}, Concatenate{"/top/f", {"/top/more"}},
           SetAttributes{.path = "/top/f", .owner = "ada"}, OpenAppend{.path = "/top/f"}}) {
    fs.must(PutInline{.path = "/top/f", .content = "old", .attributes = {.mode = 06777}});
    fs.must(operation);
    CHECK_EQ(fs.status("/top/f").mode, 0777);
  }
  fs.asker = Asker{.user = "ada"};
  fs.must(SetAttributes{.path = "/top/f", .mode = 06755});
  CHECK_EQ(fs.status("/top/f").mode, 0755);
  fs.must(PutInline{.path = "/top/f", .attributes = {.mode = 06755}});
  CHECK_EQ(fs.status("/top/f").mode, 04755);
}

TEST_CASE("below version 16 a replacement applies as it did") {
  GroupsFixture fs(kAdmissionVersion - 1);
  REQUIRE(fs.ask(PutInline{.path = "/f", .attributes = {.mode = 0600}}));
  REQUIRE(fs.ask(PutInline{.path = "/f"}));
  CHECK_FALSE(std::get<Attributes>(fs.read(StatQuery{"/f"}).value()).inode.mode.has_value());
}

}  // namespace
}  // namespace dogfs::metadata
