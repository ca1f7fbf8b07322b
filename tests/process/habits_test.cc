// Commands as typed by users of cp, aws s3 and hdfs dfs, and trees with odd things in them: a
// command does what they mean or refuses, and never acts on other files.

#include <filesystem>

#include <nlohmann/json.hpp>
#include <sys/stat.h>

#include "tests/process/cluster.h"

#include "tests/doctest.h"

namespace dogfs::test {
namespace {

class HabitsFixture {
 public:
  const Cluster cluster{{"--meta", "1", "--chunk", "3", "--policy", "rs-2-1"}};

  HabitsFixture() {
    says({"mkdir", "-p", "/tree/private", "/other"}, 0);
    for (const std::string path : {"/tree/a", "/tree/private/b", "/tree/private/c", "/a"})
      REQUIRE_EQ(cluster.put(path, "of " + path).exit_code, 0);
    says({"chmod", "0700", "/tree/private"}, 0);
    says({"chown", "ada:family", "/tree/private"}, 0);
  }

  void says(const Arguments& arguments, int exit_code, const std::string& error = "") const {
    const Outcome outcome = cluster.dogfs(arguments);
    CAPTURE(arguments[0]);
    CAPTURE(arguments.back());
    CAPTURE(outcome.err);
    CHECK_EQ(outcome.exit_code, exit_code);
    CHECK(outcome.err.contains(error));
  }

  void check_private(const std::string& path) const {
    const auto row = cluster.dogfs({"stat", path, "--json"}).lines().at(0);
    CHECK_EQ(row.value("mode", ""), "0700");
    CHECK_EQ(row.value("owner", ""), "ada");
    CHECK_EQ(row.value("group", ""), "family");
  }

  std::string local(const std::string& name) const {
    const std::string path = cluster.scratch() / name;
    std::filesystem::create_directory(path);
    return path;
  }
};

}  // namespace

TEST_CASE("no command takes a place on another machine for a path") {
  const HabitsFixture habits;
  for (const std::string place : {"s3://box/a", "nas:/a", "ada@nas:a", "[::1]:a"})
    for (Arguments words : std::vector<Arguments>{{"sync", "dogfs:/tree"},
                                                  {"get", "-r", "/tree"},
                                                  {"admin", "export"},
                                                  {"admin", "key", "new-master"},
                                                  {"admin", "rescue", ".", "--into"},
                                                  {"put", "-r", habits.local("tree")},
                                                  {"append", "/dev/null"},
                                                  {"cp", "/a"},
                                                  {"mv", "/a"},
                                                  {"mkdir", "-p"},
                                                  {"trash", "restore", "/a", "--to"}}) {
      words.push_back(place);
      habits.says(words, 2, place);
    }
  habits.says({"sync", "dogfs:/tree", "~/tree"}, 2, "write the path in full");
  habits.says({"sync", "dogfs:/tree", "-"}, 2, "name a directory");
  habits.says({"mkdir", "/nas:a", "backup-12:30"}, 0);
  habits.says({"get", "-r", "nas:a", habits.local("nas:a")}, 0);
}

TEST_CASE("a command refuses or names an argument that has no effect") {
  const HabitsFixture habits;
  for (Arguments words : std::vector<Arguments>{{"sum", "/a"},
                                                {"find", "/", "--name"},
                                                {"trash"},
                                                {"admin", "inline"},
                                                {"trash", "restore", "/a", "--to"},
                                                {"admin", "policy", "/tree", "--policy"}}) {
    words.emplace_back();
    habits.says(words, 2, "is empty");
  }
  habits.says({"trash", "30d", "list"}, 2);
  habits.says({"get", "/a", habits.local("out"), "--exclude", "a"}, 0, "nothing was copied");
  habits.says({"append", "/dev/null", "/a", "--policy", "rep-3"}, 0, "keeps its storage policy");
}

TEST_CASE("the trash lists a file that was just appended to with all its bytes") {
  const HabitsFixture habits;
  const std::string record = habits.local("out") + "/record";
  habits.says({"get", "/a", record}, 0);
  habits.says({"trash", "1d"}, 0);
  habits.says({"append", record, "/log"}, 0);
  habits.says({"rm", "/log"}, 0);
  CHECK_EQ(habits.cluster.dogfs({"trash", "list", "--json"}).lines().at(0).value("bytes", 0), 5);
}

TEST_CASE("a path that is meant for the other side is refused") {
  const HabitsFixture habits;
  habits.says({"cp", "dogfs:/tree/a", "."}, 2, "dogfs put or dogfs get");
  habits.says({"cp", "/tree/a", "."}, 2, "looks like a local path");
  habits.says({"cp", "dogfs:/tree/a", "/a"}, 2, "looks like a local path");
  habits.says({"mv", "./a", "/other"}, 2, "looks like a local path");
  habits.says({"mv", "a", "dogfs:/other/"}, 2, "looks like a local path");
  CHECK_EQ(habits.cluster.get("/a"), "of /a");
  habits.says({"cp", "dogfs:/a", "dogfs:/other"}, 0);
  habits.says({"put", "dogfs:/a", "/b"}, 2, "dogfs cp");
  habits.says({"get", "/a", "dogfs:/b"}, 2, "dogfs cp");
  habits.says({"mkdir", "-p", "dogfs://host:7000/photos"}, 2, "--cluster");
  habits.says({"ls", "dogfs://tree/private"}, 0);
  habits.says({"get", "-r", "/tree", "-"}, 2, "dogfs cat");
  habits.says({"cp", "/tree", "/copy"}, 4, "dogfs cp -r");
}

TEST_CASE("a dot at the end means what is in a directory") {
  const HabitsFixture habits;
  habits.says({"cp", "-r", "/tree/.", "/other"}, 0);
  CHECK_EQ(habits.cluster.get("/other/private/b"), "of /tree/private/b");
  habits.check_private("/other/private");
  habits.says({"cp", "-r", "/tree/private/.", "/"}, 0);
  CHECK_EQ(habits.cluster.get("/b"), "of /tree/private/b");
  const std::string here = habits.local("here");
  habits.says({"get", "-r", "/tree/.", here}, 0);
  CHECK_EQ(read_file(here + "/a"), "of /tree/a");
  habits.says({"mv", "/tree/.", "/moved"}, 2, "nothing was moved");
}

TEST_CASE("a pipe among several files holds up none, and no name is left out in silence") {
  const HabitsFixture habits;
  const std::string here = habits.local("here");
  REQUIRE_EQ(::mkfifo((here + "/b").c_str(), 0600), 0);
  for (const Arguments& arguments : {Arguments{"sync", "dogfs:/tree/private", here},
                                     Arguments{"get", "/tree/private/*", here}}) {
    std::filesystem::remove(here + "/c");
    const Outcome got = habits.cluster.dogfs(arguments);
    CHECK_NE(got.exit_code, 0);
    CHECK(got.err.contains("/b is neither file nor directory"));
    CHECK_EQ(read_file(here + "/c"), "of /tree/private/c");
  }
  const Outcome put = habits.cluster.dogfs({"put", here + "/b", here + "/c", "/other"});
  CHECK(put.err.contains("/b is neither file nor directory"));
  CHECK_EQ(habits.cluster.get("/other/c"), "of /tree/private/c");

  const std::string odd = habits.local("odd");
  const Arguments names{"/.notes.dogfs-part.txt", "/.a.b.dogfs-parts", "/.dogfs-get.txt"};
  for (const std::string& name : names) write_file(odd + name, name);
  habits.says({"put", "-r", odd, "/odd"}, 0);
  for (const std::string& name : names) CHECK_EQ(habits.cluster.get("/odd" + name), name);
}

TEST_CASE("a removed directory comes back part by part") {
  const HabitsFixture habits;
  habits.says({"trash", "1d"}, 0);
  habits.says({"rm", "-r", "/tree"}, 0);
  habits.says({"trash", "restore", "/tree/private/b"}, 0);
  habits.check_private("/tree/private");
  habits.says({"trash", "restore", "/tree"}, 4, "--merge");
  REQUIRE_EQ(habits.cluster.put("/tree/a", "newer").exit_code, 0);
  habits.says({"trash", "restore", "/tree", "--merge"}, 4, "/tree/a already exists");
  CHECK_EQ(habits.cluster.get("/tree/a"), "newer");
  CHECK_EQ(habits.cluster.get("/tree/private/c"), "of /tree/private/c");
  habits.says({"rm", "--forever", "/tree/a"}, 0);
  habits.says({"trash", "restore", "/tree", "--merge"}, 0);
  CHECK_EQ(habits.cluster.get("/tree/a"), "of /tree/a");
  CHECK(habits.cluster.dogfs({"trash"}).out.contains("the trash is empty"));
}

}  // namespace dogfs::test
