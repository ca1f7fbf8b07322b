// Uploads and downloads of directories, several files and patterns, with their attributes.

#include <filesystem>

#include <nlohmann/json.hpp>
#include <sys/stat.h>

#include "tests/process/cluster.h"

#include "tests/doctest.h"

namespace dogfs::test {
namespace {

namespace fs = std::filesystem;

// Returns every name below a directory, with its mode, time and bytes.
std::map<std::string, std::string> shape(const fs::path& top, bool with_times = true) {
  std::map<std::string, std::string> out;
  for (const auto& entry : fs::recursive_directory_iterator(top)) {
    struct stat status{};
    REQUIRE_EQ(::stat(entry.path().c_str(), &status), 0);
    const std::string time =
        with_times ? fmt::format("{}.{:09}", status.st_mtim.tv_sec, status.st_mtim.tv_nsec) : "";
    out[fs::relative(entry.path(), top)] = fmt::format(
        "{:o} {} {}", status.st_mode, time, entry.is_directory() ? "" : read_file(entry.path()));
  }
  return out;
}

void age(const fs::path& path, int days) {
  fs::last_write_time(path, fs::last_write_time(path) - std::chrono::hours(24 * days));
}

void make_tree(const fs::path& top) {
  fs::create_directories(top / "below/deeper");
  fs::create_directories(top / "empty");
  for (int i = 0; i < 300; ++i)
    write_file(top / fmt::format("below/{}", i), noise(static_cast<size_t>(i) * 7, 1));
  write_file(top / "below/deeper/large", noise(3 << 20, 2));
  write_file(top / "a name with spaces \xc3\xa4", "x");
  write_file(top / "secret", "y");
  fs::permissions(top / "secret", fs::perms::owner_read);
  fs::permissions(top / "below/deeper", fs::perms::owner_all);
  age(top / "secret", 400);
  age(top / "empty", 3);
}

struct Trees {
  const Cluster cluster{{"--meta", "1", "--chunk", "3", "--policy", "rs-2-1"}};
  const fs::path here = cluster.scratch().path();

  Outcome must(const Arguments& arguments) const {
    Outcome outcome = cluster.dogfs(arguments);
    CAPTURE(arguments[0]);
    CAPTURE(outcome.err);
    CHECK_EQ(outcome.exit_code, 0);
    return outcome;
  }
  nlohmann::json stat(const std::string& path) const {
    return cluster.dogfs({"stat", path, "--json"}).lines().at(0);
  }
};

TEST_CASE("a directory goes there and back with all that is in it") {
  const Trees trees;
  make_tree(trees.here / "tree");
  fs::permissions(trees.here / "tree", fs::perms::owner_all);
  age(trees.here / "tree", 30);
  const auto is_same_top = [&](const char* copy) {
    const fs::path tree = trees.here / "tree";
    CHECK(fs::last_write_time(trees.here / copy) == fs::last_write_time(tree));
    CHECK(fs::status(trees.here / copy).permissions() == fs::perms::owner_all);
  };
  trees.must({"put", "-r", trees.here / "tree", "/tree"});
  trees.must({"get", "-r", "/tree", trees.here / "back"});
  CHECK((shape(trees.here / "back") == shape(trees.here / "tree")));
  is_same_top("back");
  trees.must({"sync", trees.here / "tree", "dogfs:/synced"});
  trees.must({"sync", "dogfs:/synced", trees.here / "synced"});
  is_same_top("synced");
  // Like cp, copies into the target if it is an existing directory.
  trees.must({"put", "-r", trees.here / "tree", "/tree"});
  CHECK_EQ(trees.stat("/tree/tree/secret").at("bytes"), 1);
  trees.must({"get", "-r", "/tree/tree", trees.here / "back"});
  trees.must({"get", "-r", "/tree/empty", trees.here / "made/on/the/way/"});
  CHECK(fs::is_directory(trees.here / "made/on/the/way/empty"));
  CHECK((shape(trees.here / "back/tree") == shape(trees.here / "tree")));
}

TEST_CASE("what cannot be copied is left out and told, and the rest is copied") {
  const Trees trees;
  const fs::path tree = trees.here / "tree";
  fs::create_directories(tree / "directory");
  write_file(tree / "file", "x");
  fs::create_symlink("file", tree / "link");
  fs::create_symlink("nowhere", tree / "broken");
  fs::create_directory_symlink("directory", tree / "linked");
  const Outcome put = trees.cluster.dogfs({"put", "-r", tree, "/tree"});
  CHECK_EQ(put.exit_code, 1);
  CHECK_EQ(put.out, "stored 2 files, 2 bytes\n");
  for (const char* said : {"broken is a link that leads nowhere", "linked is a link to a directory",
                           "dogfs: 2 errors\n"})
    CHECK_MESSAGE(put.err.find(said) != std::string::npos, put.err);
  CHECK_EQ(trees.stat("/tree/link").at("bytes"), 1);
}

TEST_CASE("several paths and patterns go into a directory, and each error is told") {
  const Trees trees;
  for (const char* name : {"a.txt", "b.txt", "c.dat"}) write_file(trees.here / name, name);
  fs::create_directory(trees.here / "dir");
  fs::create_directory(trees.here / "got");
  const std::string here = trees.here.string() + "/";
  trees.must({"mkdir", "/dir"});
  trees.must({"put", here + "a.txt", "/dir"});
  CHECK_EQ(trees.stat("/dir/a.txt").at("bytes"), 5);
  trees.must({"put", here + "*.txt", here + "c.dat", "/dir"});
  trees.must({"get", "/dir/*.txt", "/dir/c.dat", here + "got"});
  for (const char* name : {"a.txt", "b.txt", "c.dat"})
    CHECK_EQ(read_file(trees.here / "got" / name), name);
  const Outcome some =
      trees.cluster.dogfs({"put", here + "a.txt", here + "none", here + "dir", "/dir/"});
  CHECK_EQ(some.exit_code, 3);
  CHECK(some.err.find("none: No such file") != std::string::npos);
  CHECK(some.err.find("put -r") != std::string::npos);
  CHECK(some.err.find("2 errors") != std::string::npos);
  CHECK_EQ(trees.cluster.dogfs({"put", here + "*.none", "/dir"}).exit_code, 3);
  CHECK_EQ(trees.cluster.dogfs({"put", here + "a.txt", here + "b.txt", "/none"}).exit_code, 3);
  CHECK_EQ(trees.cluster.dogfs({"put", here + "a.txt", here + "b.txt", "/dir/a.txt"}).exit_code, 4);
  CHECK_EQ(trees.cluster.dogfs({"get", "/dir", here}).exit_code, 4);
}

TEST_CASE("a command never overwrites what it has just made") {
  const Trees trees;
  const std::string here = trees.here.string() + "/";
  for (const std::string side : {"a", "b"}) {
    fs::create_directories(here + side + "/ph");
    write_file(here + side + "/app.log", "log of " + side);
    write_file(here + side + "/ph/1", "photo of " + side);
    write_file(here + side + "/ph/only-" + side, side);
  }
  const auto refused = [&](const Arguments& arguments) {
    const Outcome outcome = trees.cluster.dogfs(arguments);
    CAPTURE(arguments[0]);
    CAPTURE(outcome.err);
    CHECK_EQ(outcome.exit_code, 4);
    CHECK(outcome.err.find("will not overwrite") != std::string::npos);
  };
  const auto holds = [&](const std::string& path, const std::string& bytes) {
    CAPTURE(path);
    CHECK_EQ(trees.must({"cat", path}).out, bytes);
  };
  // Directories with the same name are merged.
  trees.must({"mkdir", "/logs", "/in", "/copied", "/moved"});
  trees.must({"put", "-r", here + "a", here + "b", "/logs"});
  refused(
      {"put", "-r", here + "a/app.log", here + "b/app.log", here + "a/ph", here + "b/ph", "/in"});
  refused({"cp", "-r", "/logs/*/app.log", "/logs/*/ph", "/copied"});
  for (const std::string top : {"/in", "/copied"}) {
    holds(top + "/app.log", "log of a");
    holds(top + "/ph/1", "photo of a");
    holds(top + "/ph/only-b", "b");
  }
  fs::create_directory(here + "got");
  refused({"get", "-r", "/logs/*/app.log", "/logs/*/ph", here + "got"});
  CHECK_EQ(read_file(here + "got/app.log"), "log of a");
  CHECK_EQ(read_file(here + "got/ph/1"), "photo of a");
  CHECK_EQ(read_file(here + "got/ph/only-b"), "b");
  refused({"mv", "/logs/*/app.log", "/moved"});
  holds("/moved/app.log", "log of a");
  holds("/logs/b/app.log", "log of b");
  // Files from an earlier command are replaced, and a failed command creates nothing.
  trees.must({"put", here + "b/app.log", here + "b/ph/1", "/in"});
  holds("/in/app.log", "log of b");
  CHECK_EQ(trees.cluster.dogfs({"cp", "/none/app.log", "/logs/b/app.log", "/copied"}).exit_code, 3);
  holds("/copied/app.log", "log of b");
}

TEST_CASE("a target that was forgotten or cannot be is told") {
  const Trees trees;
  const auto said = [&](const Arguments& arguments, int exit_code, const std::string& text) {
    const Outcome outcome = trees.cluster.dogfs(arguments);
    CAPTURE(arguments[0]);
    CAPTURE(outcome.err);
    CHECK_EQ(outcome.exit_code, exit_code);
    CHECK(outcome.err.find(text) != std::string::npos);
  };
  write_file(trees.here / "a.txt", "a");
  write_file(trees.here / "b.txt", "b");
  const fs::path before = fs::current_path();
  fs::current_path(trees.here);
  said({"put", "a.txt", "b.txt"}, 0, "stored as /b.txt");
  CHECK_EQ(trees.must({"put", "a.txt", "a.txt"}).err, "");
  fs::current_path(before);
  trees.must({"put", trees.here / "a.txt", "/big"});
  said({"cp", "/big", "/big", "/big"}, 4, "/big is a file");
  said({"put", "", "/x"}, 2, "the local path is empty");
  said({"get", "/big", ""}, 2, "the local path is empty");
}

TEST_CASE(
    "mode and time go along, and what is replaced keeps owner, mode and "
    "labels") {
  const Trees trees;
  const fs::path file = trees.here / "file";
  for (const size_t size : {size_t{10}, size_t{100'000}, size_t{3} << 20}) {
    CAPTURE(size);
    write_file(file, noise(size, 1));
    fs::permissions(file, fs::perms::owner_read | fs::perms::owner_write);
    age(file, 100);
    const std::string path = fmt::format("/{}", size);
    trees.must({"put", file, path});
    CHECK_EQ(trees.stat(path).at("mode"), "0600");
    trees.must({"get", path, trees.here / "copy"});
    CHECK(fs::last_write_time(trees.here / "copy") == fs::last_write_time(file));
    CHECK(fs::status(trees.here / "copy").permissions() == fs::status(file).permissions());
    fs::remove(trees.here / "copy");

    trees.must({"chmod", "0640", path});
    trees.must({"chown", "ada:staff", path});
    trees.must({"label", path, "tag:colour=red"});
    trees.must({"put", file, path});
    auto row = trees.stat(path);
    CHECK_EQ(row.at("owner"), "ada");
    CHECK_EQ(row.at("mode"), "0640");
    CHECK_EQ(row.at("tags").at("colour"), "red");
    trees.must({"put", file, path, "--as-new"});
    row = trees.stat(path);
    CHECK_FALSE(row.contains("owner"));
    CHECK_FALSE(row.contains("tags"));
    CHECK_EQ(row.at("mode"), "0600");
  }
}

TEST_CASE(
    "sync copies what differs, there and back, and removes only when it "
    "is told to") {
  const Trees trees;
  const fs::path tree = trees.here / "tree";
  make_tree(tree);
  const auto sync = [&](const Arguments& more) {
    Arguments arguments{"sync", tree, "dogfs:/tree", "--json"};
    arguments.insert(arguments.end(), more.begin(), more.end());
    nlohmann::json sum;
    for (const auto& line : trees.must(arguments).lines()) sum.update(line);
    return sum;
  };
  CHECK_EQ(sync({}).at("files"), 303);
  CHECK_EQ(sync({}).at("files"), 0);
  write_file(tree / "below/7", "changed");
  fs::remove(tree / "below/8");
  fs::remove_all(tree / "empty");
  CHECK_FALSE(sync({"--dry-run", "--delete"}).contains("files"));
  CHECK_EQ(trees.stat("/tree/below/7").at("bytes"), 49);
  CHECK_EQ(sync({}).at("files"), 1);
  CHECK_EQ(trees.stat("/tree/below/8").at("bytes"), 56);
  CHECK_EQ(sync({"--delete"}).at("removals"), 2);
  CHECK_EQ(trees.cluster.dogfs({"stat", "/tree/below/8"}).exit_code, 3);
  // The bytes change, but the modification time stays the same.
  const auto time = fs::last_write_time(tree / "below/9");
  write_file(tree / "below/9", noise(63, 5));
  fs::last_write_time(tree / "below/9", time);
  CHECK_EQ(sync({}).at("files"), 0);
  CHECK_EQ(sync({"--checksum"}).at("files"), 1);

  const fs::path back = trees.here / "back";
  trees.must({"sync", "dogfs:/tree", back});
  CHECK((shape(back, false) == shape(tree, false)));
  write_file(back / "below/extra", "x");
  write_file(back / "below/10", "y");
  trees.must({"sync", "dogfs:/tree", back, "--delete"});
  CHECK((shape(back, false) == shape(tree, false)));
}

TEST_CASE("sync carries a mode that alone was changed, and copies no appended file twice") {
  const Trees trees;
  const fs::path tree = trees.here / "tree";
  fs::create_directories(tree / "below");
  write_file(tree / "below/run", "x");
  fs::permissions(tree / "below/run", fs::perms::owner_read | fs::perms::owner_write);
  trees.must({"sync", tree, "dogfs:/tree"});
  fs::permissions(tree / "below/run", fs::perms::owner_all);
  fs::permissions(tree / "below", fs::perms::owner_all);
  CHECK(trees.must({"sync", tree, "dogfs:/tree"}).out.find("copied 0 files") == 0);
  CHECK_EQ(trees.stat("/tree/below/run").at("mode"), "0700");
  CHECK_EQ(trees.stat("/tree/below").at("mode"), "0700");
  trees.must({"chmod", "0500", "/tree/below/run"});
  const fs::path log = trees.here / "log";
  write_file(log, "a line\n");
  trees.must({"append", log, "/tree/log"});
  CHECK(trees.must({"sync", "dogfs:/tree", tree}).out.find("copied 1 file") == 0);
  CHECK_EQ(read_file(tree / "log"), "a line\n");
  CHECK(fs::status(tree / "below/run").permissions() ==
        (fs::perms::owner_read | fs::perms::owner_exec));
  CHECK_EQ(trees.must({"sync", "dogfs:/tree", tree}).out,
           "copied 0 files, 0 bytes\n0 removed, 2 were the same\n");
  trees.must({"append", log, "/tree/log"});
  trees.must({"sync", "dogfs:/tree", tree});
  CHECK_EQ(read_file(tree / "log"), "a line\na line\n");
}

TEST_CASE("an empty directory, as of a disk that is not mounted, empties no other") {
  const Trees trees;
  fs::create_directory(trees.here / "mount");
  write_file(trees.here / "file", "x");
  trees.must({"mkdir", "/backup"});
  trees.must({"put", trees.here / "file", "/backup/"});
  const Outcome refused =
      trees.cluster.dogfs({"sync", trees.here / "mount", "dogfs:/backup", "--delete"});
  CHECK_EQ(refused.exit_code, 4);
  CHECK(refused.err.find("mounted") != std::string::npos);
  CHECK_EQ(trees.stat("/backup/file").at("bytes"), 1);
  fs::create_directory(trees.here / "mount/lost+found");
  CHECK_EQ(
      trees.cluster.dogfs({"sync", trees.here / "mount", "dogfs:/backup", "--delete"}).exit_code,
      4);
  CHECK_EQ(trees.stat("/backup/file").at("bytes"), 1);
  const Outcome file = trees.cluster.dogfs({"sync", trees.here / "file", "dogfs:/x"});
  CHECK_EQ(file.exit_code, 2);
  CHECK(file.err.find("for a single file: dogfs put") != std::string::npos);
  CHECK_EQ(trees.cluster.dogfs({"sync", "a", "/b"}).exit_code, 2);
  CHECK_EQ(trees.cluster.dogfs({"sync", "dogfs:/a", "dogfs:/b"}).exit_code, 2);
}

// Two trees in which x and y are each a file on one side and a directory on the other.
struct ConflictingTrees {
  const Trees trees;
  const fs::path here = trees.here / "here";

  ConflictingTrees() {
    fs::create_directories(here / "x/below");
    write_file(here / "x/below/1", "new");
    write_file(here / "y", "new");
    const fs::path there = trees.here / "there";
    fs::create_directories(there / "y/below");
    write_file(there / "y/below/1", "old");
    write_file(there / "x", "old");
    trees.must({"put", "-r", there, "/there"});
  }
  std::string cat(const std::string& path) const { return trees.cluster.dogfs({"cat", path}).out; }
};

TEST_CASE("sync removes what is in the way once the other has come, and not before") {
  const ConflictingTrees crossed;
  const Trees& trees = crossed.trees;
  const Arguments up{"sync", crossed.here, "dogfs:/there", "--delete"};
  const Arguments down{"sync", "dogfs:/there", crossed.here, "--delete"};
  // A file that cannot be stored, because the cluster rejects its name.
  const fs::path bad = crossed.here / "x/below/\xff";
  write_file(bad, "x");
  const Outcome failed = trees.cluster.dogfs(up);
  CHECK_NE(failed.exit_code, 0);
  CHECK(failed.err.find("nothing was removed") != std::string::npos);
  CHECK_EQ(crossed.cat("/there/x"), "old");
  CHECK_EQ(crossed.cat("/there/y/below/1"), "old");

  // A dry run does not list a removal that would not happen, either.
  Arguments dry = up;
  dry.emplace_back("--dry-run");
  const Outcome told = trees.cluster.dogfs(dry);
  CHECK_EQ(told.out.find("remove"), std::string::npos);
  CHECK(told.err.find("nothing would be removed") != std::string::npos);
  fs::remove(bad);
  CHECK(trees.must(dry).out.find("remove y/\n") != std::string::npos);

  trees.must(up);
  CHECK_EQ(crossed.cat("/there/x/below/1"), "new");
  CHECK_EQ(crossed.cat("/there/y"), "new");
  CHECK_EQ(trees.must(up).out, "copied 0 files, 0 bytes\n0 removed, 2 were the same\n");

  fs::remove_all(crossed.here / "x");
  write_file(crossed.here / "x", "old");
  fs::remove(crossed.here / "y");
  fs::create_directory(crossed.here / "y");
  write_file(crossed.here / "y/1", "old");
  trees.must(down);
  CHECK_EQ(read_file(crossed.here / "x/below/1"), "new");
  CHECK_EQ(read_file(crossed.here / "y"), "new");
  CHECK_EQ(trees.must(down).out, "copied 0 files, 0 bytes\n0 removed, 2 were the same\n");
}

TEST_CASE("sync writes through no link to a directory") {
  const Trees trees;
  fs::create_directories(trees.here / "from/a");
  write_file(trees.here / "from/a/1", "x");
  trees.must({"put", "-r", trees.here / "from", "/from"});
  const fs::path elsewhere = trees.here / "elsewhere";
  const fs::path to = trees.here / "to";
  fs::create_directory(elsewhere);
  fs::create_directory(to);
  fs::create_directory_symlink(elsewhere, to / "a");
  fs::create_directory_symlink(elsewhere, to / "other");
  CHECK_EQ(trees.cluster.dogfs({"sync", "dogfs:/from", to}).exit_code, 4);
  CHECK(fs::is_empty(elsewhere));
  trees.must({"sync", "dogfs:/from", to, "--delete"});
  CHECK(fs::is_empty(elsewhere));
  CHECK_EQ(read_file(to / "a/1"), "x");
  CHECK(fs::is_symlink(to / "other"));  // --delete spares a link that the cluster has no copy of
}

TEST_CASE("--links keeps symbolic links both ways") {
  const Trees trees;
  const fs::path from = trees.here / "from";
  const fs::path back = trees.here / "back";
  const std::map<std::string, std::string> links{
      {"to-file", "a/1"}, {"to-directory", "a"}, {"a/nowhere", "/no\nwhere \xff"}};
  fs::create_directories(from / "a");
  write_file(from / "a/1", "x");
  for (const auto& [name, target] : links) fs::create_symlink(target, from / name);
  trees.must({"put", "-r", "--links", from, "/from"});
  CHECK_EQ(trees.stat("/from/to-file").at("file_type"), "symlink");
  CHECK_EQ(trees.stat("/from/to-file").at("target"), "a/1");
  trees.must({"get", "-r", "--links", "/from", back});
  for (const auto& [name, target] : links) CHECK_EQ(fs::read_symlink(back / name), target);
  CHECK(trees.must({"sync", "-l", back, "dogfs:/from"}).out.contains("4 were the same"));

  // A link changes its target, becomes a directory, and takes the place of a directory.
  fs::remove(from / "to-file");
  fs::create_symlink("a/2", from / "to-file");
  fs::remove(from / "to-directory");
  fs::rename(from / "a", from / "to-directory");
  fs::create_symlink("to-directory", from / "a");
  trees.must({"sync", "--links", "--delete", from, "dogfs:/from"});
  trees.must({"sync", "--links", "--delete", "dogfs:/from", back});
  CHECK_EQ(fs::read_symlink(back / "to-file"), "a/2");
  CHECK_EQ(fs::read_symlink(back / "a"), "to-directory");
  CHECK_EQ(read_file(back / "a/1"), "x");

  // By default, sync skips the cluster's symbolic links, and --delete spares their local paths.
  fs::remove(back / "to-file");
  write_file(back / "to-file", "y");
  const Outcome left = trees.cluster.dogfs({"sync", "--delete", "dogfs:/from", back});
  CHECK_EQ(left.exit_code, 1);
  CHECK(left.err.contains("/from/to-file is a symbolic link: left out; --links"));
  CHECK_EQ(read_file(back / "to-file"), "y");
  CHECK_EQ(trees.cluster.dogfs({"get", "/from/to-file", trees.here / "one"}).exit_code, 4);
  trees.must({"put", back / "to-directory/1", "/from/to-file"});
  CHECK_NE(trees.stat("/from/to-file").at("mode"), "0777");
}

TEST_CASE("a get writes through no link that it has made") {
  const Trees trees;
  const fs::path elsewhere = trees.here / "elsewhere";
  const fs::path to = trees.here / "to";
  fs::create_directory(elsewhere);
  fs::create_directory(to);
  fs::create_symlink(elsewhere, trees.here / "a");
  trees.must({"mkdir", "-p", "/first", "/second/a"});
  trees.must({"put", "--links", trees.here / "a", "/first"});
  CHECK_EQ(trees.cluster.put("/second/a/1", "x").exit_code, 0);
  for (const char* second : {"/second/a", "/second/."}) {
    CHECK_EQ(trees.cluster.dogfs({"get", "-r", "--links", "/first/.", second, to}).exit_code, 4);
    CHECK_EQ(fs::read_symlink(to / "a"), elsewhere);
    CHECK(fs::is_empty(elsewhere));
  }
}

}  // namespace
}  // namespace dogfs::test
