// Which files a command on a tree takes: filters, the cluster's reserved names, and entries that
// cannot be stored. Also how such commands show names and pace themselves.

#include <filesystem>

#include <nlohmann/json.hpp>
#include <sys/stat.h>

#include "core/namespace/api/objects/key_path.h"
#include "core/namespace/api/objects/labels.h"

#include "tests/process/cluster.h"

#include "tests/doctest.h"

namespace dogfs::test {
namespace {

namespace fs = std::filesystem;

class SelectionFixture {
 public:
  const Cluster cluster{{"--meta", "1", "--chunk", "1", "--policy", "rep-1"}};
  const std::string here = cluster.scratch() / "here";
  const std::string back = cluster.scratch() / "back";

  Outcome ends(int exit_code, const Arguments& arguments) const {
    Outcome outcome = cluster.dogfs(arguments);
    INFO(arguments[0], " ", arguments[1], ": ", outcome.err);
    CHECK_EQ(outcome.exit_code, exit_code);
    return outcome;
  }
  void make_local(const Arguments& paths) const {
    for (const std::string& path : paths) {
      fs::create_directories((fs::path(here) / path).parent_path());
      write_file(fs::path(here) / path, "local");
    }
  }
  void store(const Arguments& paths) const {
    for (const std::string& path : paths) {
      ends(0, {"mkdir", "-p", fs::path(path).parent_path()});
      REQUIRE_EQ(cluster.put(path, "stored").exit_code, 0);
    }
  }
  bool has(const std::string& path) const { return cluster.dogfs({"stat", path}).exit_code == 0; }
  std::string files(const std::string& top) const {
    return ends(0, {"find", top, "--type", "f"}).out;
  }
  // Runs the command on a terminal, and returns its standard output and error together.
  std::string on_terminal(const std::string& words) const {
    return cluster
        .dogfs({"-qec", std::string(DOGFS_PROGRAM) + " " + words, "/dev/null"},
               {.program = "/usr/bin/script"})
        .out;
  }
};

TEST_CASE("a slip in a filter or a limit is refused before anything is removed") {
  const SelectionFixture s;
  s.store({"/data/keep/a", "/data/p[1].jpg"});
  s.make_local({"new"});
  for (const char* pattern :
       {"/data/keep", "dogfs:/data/keep", "keep\r", "[[:alpha:]]eep", "--dry-run"}) {
    s.ends(2, {"rm", "-r", "/data", "--exclude", pattern});
    s.ends(2, {"rm", "-r", "/data/*", "--exclude", pattern});
    s.ends(2, {"sync", s.here, "dogfs:/data", "--delete", "--exclude", pattern});
  }
  s.ends(2, {"rm", "-r", "/data", "--exclude", "data/keep"});
  s.ends(2, {"sync", s.here, "dogfs:/data", "--delete", "--max-delete", ""});
  CHECK(s.has("/data/keep/a"));
  s.ends(0, {"rm", "-r", "/data", "--exclude", "p[1].jpg"});
  CHECK_EQ(s.files("/data"), "/data/p[1].jpg\n");
}

TEST_CASE("no walk and no pattern takes the cluster's bookkeeping for files") {
  const SelectionFixture s;
  const std::string versions = "/box/" + std::string(metadata::kOldVersions);
  const Arguments records{versions + "/a/1", "/box/" + std::string(metadata::kUploads) + "/id/1",
                          "/box/%s3-future", "/.users/keys/k"};
  const Arguments objects{"/d/" + std::string(metadata::kOwnObject), "/a/%s3-key:.2b"};
  s.store(records);
  s.store({"/box/report", "/box" + objects[0], "/box" + objects[1]});
  s.ends(0, {"get", "-r", "/", s.back});
  s.ends(0, {"sync", "dogfs:/", s.back});
  s.ends(0, {"cp", "-r", "/box", "/copy"});
  for (const std::string& record : records) {
    CHECK_FALSE(fs::exists(s.back + record));
    CHECK_FALSE(s.has("/copy" + record.substr(4)));
    CHECK(s.files("/").contains(record));  // listings show what is stored
  }
  for (const std::string& object : objects) {
    CHECK(fs::exists(s.back + "/box" + object));
    CHECK(s.has("/copy" + object));
  }

  s.make_local({"new", ".users/keys/k", "in/%s3-versions/a/1"});
  CHECK(s.ends(2, {"sync", s.here, "dogfs:/", "--delete"}).err.contains("is left out"));
  CHECK_FALSE(s.has("/box/report"));
  s.ends(2, {"put", "-r", s.here + "/in/.", "/box"});
  s.ends(2, {"put", "-r", s.here + "/.users", "/"});
  s.ends(0, {"put", "-r", s.here + "/.users", "/in"});  // reserved only at the root
  s.ends(2, {"cp", "-r", "/in/.", "/"});
  s.ends(2, {"mv", "/in/.u*", "/"});
  s.ends(3, {"rm", "-r", "/.*"});
  s.ends(3, {"mv", "/box/%*", "/in"});
  s.ends(0, {"rm", "-r", "/box", "--include", "*"});
  for (const std::string& object : objects) CHECK(s.has("/box" + object));
  s.ends(0, {"rm", "-r", "/box/*"});
  for (const std::string& record : records) CHECK_EQ(s.ends(0, {"cat", record}).out, "stored");
  s.ends(0, {"sync", "dogfs:/", s.here, "--delete"});
  CHECK_EQ(read_file(s.here + "/.users/keys/k"), "local");
  s.ends(0, {"rm", "-r", versions});  // an explicitly named reserved path is accepted
}

TEST_CASE("put, get, cp and rm take only the files that the filters select") {
  const SelectionFixture s;
  s.make_local({"a.jpg", "b.tmp", "cache/c.jpg", "d/e.jpg", "d/f.tmp"});
  fs::create_directory_symlink("d", s.here + "/link");
  s.ends(0, {"put", "-r", s.here, "/all", "--exclude", "link"});
  const Outcome put = s.ends(0, {"put", "-rv", "--exclude", "{cache,link}", "--exclude",
                                 "*.[t]m[p]", s.here + "/*", "/all/d"});
  CHECK(put.out.contains("stored /all/d/d/e.jpg\n"));
  CHECK_EQ(s.files("/all/d"), "/all/d/a.jpg\n/all/d/d/e.jpg\n/all/d/e.jpg\n/all/d/f.tmp\n");
  const Outcome got = s.ends(0, {"get", "-rv", "/all", s.back, "--include", "f.*"});
  CHECK_EQ(got.out, "fetched /all/d/f.tmp\nfetched 1 file, 5 bytes\n");
  CHECK_FALSE(fs::exists(s.back + "/cache"));
  CHECK_EQ(s.ends(0, {"get", "-v", "/all/a.jpg", "-"}).out, "local");
  CHECK_EQ(s.ends(0, {"cp", "-rv", "/all", "/some", "--exclude", "*", "--include", "b.*"}).out,
           "copied /all/b.tmp to /some/b.tmp\n");

  s.ends(2, {"rm", "-r", "/all", "--include", "*.tmp", "--exclude", "d/"});
  CHECK_EQ(s.ends(0, {"rm", "-rv", "/all", "--include", "*.tmp"}).out,
           "removed /all/b.tmp\nremoved /all/d/f.tmp\n");
  s.ends(0, {"rm", "-r", "/all/*", "--exclude", "cache", "--exclude", "d/e.jpg"});
  CHECK_EQ(s.files("/all"), "/all/cache/c.jpg\n/all/d/d/e.jpg\n/all/d/e.jpg\n");
  s.ends(0, {"rm", "-r", "/some", "--exclude", "*.jpg"});
  CHECK_FALSE(s.has("/some"));
}

TEST_CASE("sync removes no excluded file, and no more files than it is allowed") {
  const SelectionFixture s;
  s.make_local({"a", "b.keep"});
  s.store({"/t/old/1", "/t/old/2", "/t/old/deep/x.keep", "/t/gone/3"});
  const auto sync = [&](int exit_code, const std::string& most) {
    return s.ends(exit_code, {"sync", s.here, "dogfs:/t", "--delete", "--exclude", "*.keep",
                              "--max-delete", most, "-v"});
  };
  CHECK(sync(4, "2").err.contains("3 files are only in /t"));
  CHECK_EQ(s.files("/t"), "/t/a\n/t/gone/3\n/t/old/1\n/t/old/2\n/t/old/deep/x.keep\n");
  CHECK(sync(0, "3").out.starts_with("removed /t/gone/\nremoved /t/old/1\n"));
  CHECK_EQ(s.files("/t"), "/t/a\n/t/old/deep/x.keep\n");
  s.make_local({"mine/y.keep", "mine/z"});
  s.ends(0, {"sync", "dogfs:/t", s.here, "--delete", "--exclude", "*.keep"});
  CHECK(fs::exists(s.here + "/mine/y.keep"));
  CHECK_FALSE(fs::exists(s.here + "/mine/z"));
  CHECK_FALSE(fs::exists(s.here + "/old/deep/x.keep"));
}

TEST_CASE("links and pipes that sync leaves out spare their own copies, and no other file") {
  const SelectionFixture s;
  s.make_local({"lib/a"});
  s.store({"/t/old", "/t/lib64/a", "/t/broken", "/t/pipe"});
  fs::create_directory_symlink("lib", s.here + "/lib64");
  fs::create_symlink("nowhere", s.here + "/broken");
  REQUIRE_EQ(::mkfifo((s.here + "/pipe").c_str(), 0600), 0);
  CHECK(s.ends(1, {"sync", s.here, "dogfs:/t", "--delete", "-n"}).out.ends_with("remove old\n"));
  s.ends(1, {"sync", s.here, "dogfs:/t", "--delete"});
  CHECK_EQ(s.files("/t"), "/t/broken\n/t/lib/a\n/t/lib64/a\n/t/pipe\n");
}

TEST_CASE("a dry run of sync reports the errors of the real run") {
  const SelectionFixture s;
  const auto agree = [&](int exit_code, const std::string& from, const std::string& to) {
    const Outcome dry = s.ends(exit_code, {"sync", from, to, "--delete", "--dry-run"});
    const Outcome real = s.ends(exit_code, {"sync", from, to, "--delete"});
    CHECK_EQ(dry.err.substr(0, dry.err.find('\n')), real.err.substr(0, real.err.find('\n')));
    return dry.out;
  };
  s.make_local({"plain", "m\xfc", "d\xfc/below"});
  s.store({"/t/old"});
  CHECK_EQ(agree(4, s.here, "dogfs:/t"), "copy plain\n");
  CHECK_EQ(s.files("/t"), "/t/old\n/t/plain\n");
  fs::create_directory(s.back);
  REQUIRE_EQ(::mkfifo((s.back + "/old").c_str(), 0600), 0);
  CHECK_EQ(agree(1, "dogfs:/t", s.back), "copy plain\n");
}

TEST_CASE("all files of a transfer together keep to --bwlimit, and a terminal sees a bar") {
  const SelectionFixture s;
  fs::create_directory(s.here);
  for (const char* name : {"/a", "/b", "/c"}) write_file(s.here + name, noise(100 << 10, 1));
  for (Arguments command : {Arguments{"put", "-r", s.here, "/t"}, {"sync", "dogfs:/t", s.back}}) {
    command.insert(command.end(), {"--bwlimit", "300"});
    CHECK_GE(s.ends(0, command).seconds, 0.9);
  }
  CHECK_EQ(read_file(s.back + "/c"), noise(100 << 10, 1));
  CHECK_GE(s.ends(0, {"put", s.here + "/a", "/one", "--bwlimit", "100K"}).seconds, 0.9);
  CHECK_GE(s.ends(0, {"get", "/one", s.back, "--bwlimit", "100K", "--continue"}).seconds, 0.9);
  const std::string shown = s.on_terminal("put -r " + s.here + " /u --bwlimit 300K");
  CHECK_MESSAGE(shown.contains("-] "), shown);
  CHECK_MESSAGE(shown.contains(" of 3 files, "), shown);
}

TEST_CASE("no bytes in a name, owner or label abort a command or reach a terminal") {
  const SelectionFixture s;
  const std::string name = "a\x1b[2J\xc2\x9b\x7f\r\u202e\u202c\nforged";
  const std::string path = "/d/" + name + "/" + name;
  s.store({path});
  s.ends(0, {"label", path, "xattr:sum=\xff\xfe\xc2\x9b", "tag:k=\x1b[2J"});
  s.ends(0, {"chown", "o\x1b[2J:g\xc2\x9b", path});
  CHECK(s.ends(0, {"stat", path}).out.contains("sum"));
  CHECK_EQ(s.ends(0, {"stat", path, "--json"}).lines().at(0).at("path"), path);
  CHECK_EQ(s.files("/d"), path + "\n");  // names are not escaped for a pipe
  for (const std::string& words :
       Arguments{"stat '/d/*/*'", "stat --json '/d/*/*'", "ls -lR /d", "tree /d", "du /d",
                 "head '/d/*/*'", "rm '/d/*'", "sync -n dogfs:/d " + s.back, "cp -rv /d /e",
                 "get -rv /d " + s.back, "rm -rv '/d/*'"}) {
    const std::string shown = s.on_terminal(words);
    CAPTURE(words);
    CHECK(shown.contains("[2J"));
    for (const char* control : {"\x1b[2J", "\xc2\x9b", "\x7f", "\xe2\x80\xac", "\xff", "\nforged"})
      CHECK_FALSE(shown.contains(control));
  }
}

}  // namespace
}  // namespace dogfs::test
