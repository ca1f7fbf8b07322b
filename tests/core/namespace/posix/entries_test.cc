// Tests mounts' directory operations: stale paths, file types, hard link limits, times and rights.
#include <string>

#include "tests/core/namespace/cluster_fixture.h"
#include "tests/core/namespace/posix/posix_fixture.h"

#include "tests/doctest.h"

namespace dogfs::metadata {
namespace {

std::string chmod_of(PosixFixture& fs, const InodeName& file, uint16_t mode = 0600) {
  return verdict_of(fs.ask(WriteInode{.inode = file, .change = {.mode = mode}}));
}

TEST_CASE("a request through an outdated path is stale, and a query tells the new place") {
  PosixFixture fs;
  const InodeId first = fs.change(CreateEntry{"/top/d", {}, true}).status.file.file;
  const InodeName file = fs.create("/top/d/f");
  const std::string stale = verdict_of(Obstacle::kStale);
  fs.must(Rename{"/top/d", "/top/e"});
  fs.must(MakeDirectory{.path = "/top/d"});
  CHECK_EQ(verdict_of(fs.ask(CreateEntry{"/top/d/g", first})), stale);
  CHECK_EQ(chmod_of(fs, file), stale);
  CHECK_EQ(fs.inspect({.inode = {.file = {{}, first}}}).opening.path, "/top/e");

  fs.must(Rename{"/top/e/f", "/top/g"});
  const InodeFound found = fs.inspect({.inode = file});
  CHECK_EQ(found.moved_to, fs.status("/top").file.file);
  CHECK_EQ(found.moved_name, "g");
  CHECK_EQ(chmod_of(fs, {file.file, found.moved_to, {"/top/g"}}), "ok");
  fs.check_all();
}

TEST_CASE("symbolic links and special files keep their kind, and have no bytes to change") {
  PosixFixture fs;
  const std::string target(limits::kPathBytesMax, 't');
  fs.change(CreateEntry{.path = "/top/l", .type = FileType::kSymlink, .target = target});
  fs.change(CreateEntry{.path = "/top/c", .type = FileType::kCharacterDevice, .device = 259});
  fs.change(LinkEntry{.path = "/top/second", .linked = fs.name("/top/l")});
  fs.must(Copy{.from = "/top/c", .to = "/top/copy"});
  fs.restart();
  CHECK_EQ(fs.inspect({.path = "/top/second"}).target, target);
  CHECK_EQ(std::get<Attributes>(fs.read(StatQuery{"/top/second"}).value()).link_target, target);
  CHECK_EQ(fs.status("/top/copy").device, 259);
  for (const char* path : {"/top/l", "/top/c"}) {
    CHECK_EQ(outcome(fs.ask(WriteInode{.inode = fs.name(path), .bytes = ContentChange{1}})),
             "invalid");
    CHECK_EQ(outcome(fs.ask(Truncate{path, 0})), "precondition");
    CHECK_EQ(outcome(fs.ask(OpenAppend{.path = path})), "precondition");
    CHECK_EQ(fs.read(LocateQuery{.path = path}).error().code, Code::kUnsupported);
  }
  fs.check_all();
}

TEST_CASE("hard links stay in one bucket, under one key, and outside versioning") {
  PosixFixture fs;
  fs.must(MakeDirectory{.path = "/other"});
  fs.must(MakeDirectory{.path = "/top/secret"});
  fs.encrypt("/top/secret");
  const InodeName file = fs.create("/top/f");
  fs.change(LinkEntry{.path = "/top/g", .linked = file});
  for (const char* path : {"/other/f", "/top/secret/f"}) {
    const std::string refused = verdict_of(Obstacle::kCrossDevice);
    CHECK_EQ(verdict_of(fs.ask(LinkEntry{.path = path, .linked = file})), refused);
    CHECK_EQ(verdict_of(fs.ask(MoveEntry{.from = "/top/g", .to = path})), refused);
  }
  fs.keep_versions();
  const std::string refused = verdict_of(Obstacle::kNotPermitted);
  CHECK_EQ(verdict_of(fs.ask(LinkEntry{.path = "/top/h", .linked = file})), refused);
  CHECK_EQ(verdict_of(fs.ask(WriteInode{.inode = file, .bytes = ContentChange{1}})), refused);
  fs.put("/top/f", "new", 3);
  // The put gave /top/f a separate file, so the old inode keeps only its link /top/g.
  CHECK_EQ(fs.inspect({.inode = file}).moved_name, "g");
  CHECK_EQ(fs.status("/top/g").links, 1);
  fs.check_all();
}

TEST_CASE("a file has a bounded number of names" * doctest::test_suite("slow")) {
  PosixFixture fs;
  const InodeName file = fs.create("/top/f");
  for (size_t i = 1; i < limits::kLinksMax; ++i)
    fs.change(LinkEntry{.path = fmt::format("/top/{}", i), .linked = file});
  CHECK_EQ(verdict_of(fs.ask(LinkEntry{.path = "/top/more", .linked = file})),
           verdict_of(Obstacle::kTooManyLinks));
  fs.must(Remove{.path = "/top", .recursive = true});
  // Removing one hard link rewrites the rows of all the file's other links.
  REQUIRE(fs.lead(kRootGroup, RemoveStep{limits::kRemoveStepMax}));
  CHECK_GE(fs.count_rows(Tag::kFile), limits::kLinksMax - 2);
  fs.check_all();
}

TEST_CASE("a transaction reads all hard links of a file in one round") {
  PosixFixture fs;
  fs.split(kRootGroup);
  const InodeName file = fs.create("/top/f");
  for (int i = 0; i < 30; ++i)
    fs.change(LinkEntry{.path = fmt::format("/top/{}", i), .linked = file});
  const uint64_t before = fs.lock_rounds;
  CHECK_EQ(chmod_of(fs, file), "ok");
  CHECK_LE(fs.lock_rounds - before, 3);
}

TEST_CASE("groups take apart a striped directory that has all names of its files") {
  PosixFixture fs;
  fs.split(kRootGroup);
  for (int i = 0; i < 16; ++i) {
    const InodeName file = fs.create(fmt::format("/top/{}a", i));
    for (const char name : {'b', 'c'})
      fs.change(LinkEntry{.path = fmt::format("/top/{}{}", i, name), .linked = file});
  }
  fs.must(Remove{.path = "/top", .recursive = true});
  fs.clean_up();
  CHECK_EQ(fs.count_rows(Tag::kFile), 0);
  fs.check_all();
}

TEST_CASE("a directory is modified when a name in it changes, by whatever client") {
  for (const bool splits : {false, true}) {
    PosixFixture fs;
    if (splits) fs.split(fs.split(kRootGroup));
    fs.must(MakeDirectory{.path = "/top/d"});
    const InodeName directory = fs.name("/top/d");
    const auto modifies = [&](const Operation& operation) {
      fs.wall.nanoseconds += 10;
      fs.must(operation);
      return fs.inspect({.inode = directory}).status.modified == fs.wall;
    };
    const uint64_t transactions = fs.joint_writes;
    CHECK(modifies(CreateEntry{.path = "/top/d/f"}));
    CHECK(modifies(PutInline{.path = "/top/d/g"}));
    CHECK(modifies(MoveEntry{.from = "/top/d/g", .to = "/top/d/h"}));
    CHECK(modifies(RemoveEntry{.path = "/top/d/h"}));
    CHECK(modifies(MakeDirectory{.path = "/top/d/below"}));
    CHECK_FALSE(modifies(CreateEntry{.path = "/top/d/below/f"}));
    CHECK_FALSE(modifies(WriteInode{.inode = fs.name("/top/d/f"), .bytes = ContentChange{5}}));
    CHECK_FALSE(modifies(WriteInode{.inode = directory, .change = {.mode = 0700}}));
    CHECK_EQ(fs.joint_writes, transactions);
    const InodeStatus status = fs.inspect({.inode = directory}).status;
    CHECK((status.changed == fs.wall));
    CHECK_EQ(status.links, 3);
    fs.check_all();
  }
}

TEST_CASE("a time that is passed on to a directory does not undo a later utimensat") {
  PosixFixture fs;
  fs.split(kRootGroup);
  const InodeName top = fs.name("/top");
  const auto pass_on = [&](int64_t time) {
    return fs.change(WriteInode{.inode = top, .changed = WallTime{time}}).status.modified;
  };
  CHECK(fs.inspect({.inode = top}).status.striped);
  CHECK_EQ(pass_on(50).nanoseconds, 50);
  fs.wall = {100};
  fs.change(WriteInode{.inode = top, .change = {.modified = WallTime{7}}});
  CHECK_EQ(pass_on(90).nanoseconds, 7);
  CHECK_EQ(pass_on(110).nanoseconds, 110);
}

TEST_CASE("the time of change differs after each change, whatever the sender's clock says") {
  PosixFixture fs;
  const InodeName file = fs.create("/top/f");
  const auto change_at = [&](int64_t time) {
    const WriteInode write{.inode = file, .change = {.mode = 0600}, .changed = WallTime{time}};
    return fs.change(write).status.changed.nanoseconds;
  };
  CHECK_EQ(change_at(50), 50);
  CHECK_EQ(change_at(50), 51);
  CHECK_EQ(change_at(INT64_MAX), INT64_MAX);
  CHECK_EQ(change_at(INT64_MAX), INT64_MAX);
}

class UsersDirectory : public PosixFixture {
 public:
  explicit UsersDirectory(uint16_t mode) {
    must(SetAttributes{.path = "/top", .owner = "olga", .group = "project", .mode = mode});
  }
  std::string as(const std::string& user, const Operation& operation) {
    asker = Asker{.user = user, .groups = {"staff"}, .root = user == "root"};
    const Response response = ask(operation);
    asker.reset();
    return verdict_of(response);
  }
};

TEST_CASE("in a sticky directory only the owners take a name away") {
  UsersDirectory fs(01777);
  for (const char* path : {"/top/a", "/top/b", "/top/c"})
    REQUIRE_EQ(fs.as("ada", CreateEntry{.path = path, .attributes = {.mode = 0666}}), "ok");
  REQUIRE_EQ(fs.as("bob", CreateEntry{.path = "/top/own"}), "ok");
  const std::vector<Operation> takings{RemoveEntry{.path = "/top/a"},
                                       MoveEntry{.from = "/top/a", .to = "/top/taken"},
                                       MoveEntry{.from = "/top/own", .to = "/top/a"},
                                       CreateEntry{.path = "/top/a", .replaces = true},
                                       PutInline{.path = "/top/a"},
                                       Copy{.from = "/top/own", .to = "/top/a"},
                                       Concatenate{.path = "/top/own", .sources = {"/top/a"}}};
  for (const Operation& operation : takings) {
    CAPTURE(operation_name(operation));
    CHECK_EQ(fs.as("bob", operation), "denied");
  }
  CHECK_EQ(fs.as("ada", RemoveEntry{.path = "/top/a"}), "ok");
  CHECK_EQ(fs.as("olga", RemoveEntry{.path = "/top/b"}), "ok");
  CHECK_EQ(fs.as("root", RemoveEntry{.path = "/top/c"}), "ok");
}

TEST_CASE("a set-group-ID directory passes its group on, and its bit to directories") {
  UsersDirectory fs(02777);
  const InodeAttributes asked{.mode = 0755};
  fs.as("ada", CreateEntry{.path = "/top/f", .attributes = asked});
  fs.as("ada", CreateEntry{.path = "/top/d", .is_directory = true, .attributes = asked});
  for (const char* path : {"/top/f", "/top/d"}) {
    CHECK_EQ(fs.status(path).owner, "ada");
    CHECK_EQ(fs.status(path).group, "project");
  }
  CHECK_EQ(fs.status("/top/f").mode, 0755);
  CHECK_EQ(fs.status("/top/d").mode, 02755);
}

TEST_CASE("only root gives a file away or makes a device, and others keep to the mode") {
  UsersDirectory fs(0777);
  fs.as("ada", CreateEntry{.path = "/top/f", .attributes = {.mode = 0400}});
  const InodeName file = fs.name("/top/f");
  const std::string refused = verdict_of(Obstacle::kNotPermitted);
  const WriteInode extension{.inode = file, .bytes = ContentChange{5}};
  CHECK_EQ(fs.as("ada", extension), "ok");  // the owner may write despite mode 0400
  CHECK_EQ(fs.as("bob", extension), "denied");
  CHECK_EQ(fs.as("bob", StartUpload{.for_file = file}), "denied");
  CHECK_EQ(fs.as("bob", ClaimFile{file}), "denied");
  CHECK_EQ(fs.as("bob", LinkEntry{.path = "/top/g", .linked = file}), refused);
  CHECK_EQ(fs.as("bob", WriteInode{.inode = file, .change = {.mode = 0666}}), refused);
  fs.as("bob", CreateEntry{.path = "/top/own"});
  const ContentChange copy{.ranges = {{0, 5}}, .copied = CopiedPayload{file}};
  CHECK_EQ(fs.as("bob", WriteInode{.inode = fs.name("/top/own"), .bytes = copy}), "denied");

  const WriteInode gift{.inode = file, .change = {.owner = "bob"}};
  const CreateEntry device{.path = "/top/null", .type = FileType::kCharacterDevice};
  for (const Operation& operation : {Operation(gift), Operation(device)}) {
    CHECK_EQ(fs.as("ada", operation), refused);
    CHECK_EQ(fs.as("root", operation), "ok");
  }
  CHECK_EQ(fs.status("/top/f").owner, "bob");
}

}  // namespace
}  // namespace dogfs::metadata
