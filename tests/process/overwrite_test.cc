// Tests which attributes and neighbouring files survive when a command replaces a file.

#include <filesystem>

#include <nlohmann/json.hpp>
#include <sys/stat.h>
#include <unistd.h>

#include "tests/process/cluster.h"

#include "tests/doctest.h"

namespace dogfs::test {
namespace {

namespace fs = std::filesystem;

Cluster cluster_of_two() { return Cluster({"--meta", "1", "--chunk", "1", "--policy", "rep-1"}); }

TEST_CASE("rm refuses a path that ends with a dot") {
  const Cluster cluster({"--meta", "1", "--chunk", "3", "--policy", "rs-2-1"});
  REQUIRE_EQ(cluster.dogfs({"mkdir", "/kept"}).exit_code, 0);
  for (const char* path : {"/kept/.", "/kept/./", "dogfs:kept/."})
    CHECK_EQ(cluster.dogfs({"rm", "-r", path}).exit_code, 2);
  CHECK_EQ(cluster.dogfs({"stat", "/kept"}).exit_code, 0);
}

TEST_CASE("a tree that is fetched replaces a link, and not the file behind it") {
  const Cluster cluster = cluster_of_two();
  const fs::path tree = cluster.scratch() / "tree";
  const fs::path outside = cluster.scratch() / "outside";
  fs::create_directory(tree);
  write_file(tree / "current", "stored");
  REQUIRE_EQ(cluster.dogfs({"put", "-r", tree, "/tree"}).exit_code, 0);
  write_file(outside, "another file");
  fs::permissions(outside, fs::perms::owner_all);
  for (const Arguments& fetch : {Arguments{"sync", "dogfs:/tree", tree},
                                 Arguments{"get", "-r", "/tree", tree.parent_path()}}) {
    fs::remove(tree / "current");
    fs::create_symlink(outside, tree / "current");
    CHECK_EQ(cluster.dogfs(fetch).exit_code, 0);
    CHECK_EQ(read_file(tree / "current"), "stored");
    CHECK_EQ(read_file(outside), "another file");
    CHECK(fs::status(outside).permissions() == fs::perms::owner_all);
  }
}

TEST_CASE("a get to a descriptor by its name adds to the file behind it") {
  const Cluster cluster = cluster_of_two();
  REQUIRE_EQ(cluster.put("/f", "stored\n").exit_code, 0);
  const std::string log = cluster.scratch() / "log";
  RunOptions shell;
  shell.program = "/bin/sh";
  shell.environment = "DOGFS_CLUSTER=" + cluster.directory();
  const std::string script = R"({ echo before; "$0" get /f "$1"; echo $?; } >"$2" 3>&1)";
  for (const char* name : {"/dev/stdout", "/dev/fd/3", "/proc/self/fd/1"}) {
    run(cluster.scratch(), {"-c", script, DOGFS_PROGRAM, name, log}, shell);
    CHECK_EQ(read_file(log), "before\nstored\n0\n");
  }
}

TEST_CASE("a local file that root replaces keeps its owner" * doctest::skip(::geteuid() != 0)) {
  const Cluster cluster = cluster_of_two();
  REQUIRE_EQ(cluster.put("/f", "new").exit_code, 0);
  const std::string local = cluster.scratch() / "private";
  write_file(local, "old");
  REQUIRE_EQ(::chown(local.c_str(), 1000, 1001), 0);
  CHECK_EQ(cluster.dogfs({"get", "/f", local}).exit_code, 0);
  struct stat status{};
  REQUIRE_EQ(::stat(local.c_str(), &status), 0);
  CHECK_EQ(status.st_uid, 1000);
  CHECK_EQ(status.st_gid, 1001);
}

TEST_CASE("a file that cp replaces keeps its owner, unless told otherwise") {
  const Cluster cluster = cluster_of_two();
  for (const char* name : {"ada", "bob"}) {
    REQUIRE_EQ(cluster.put(name, name).exit_code, 0);
    REQUIRE_EQ(cluster.dogfs({"chown", name, name}).exit_code, 0);
  }
  const auto owner = [&] {
    return cluster.dogfs({"stat", "bob", "--json"}).lines().at(0).at("owner");
  };
  CHECK_EQ(cluster.dogfs({"cp", "ada", "bob"}).exit_code, 0);
  CHECK((cluster.get("bob") == "ada"));
  CHECK_EQ(owner(), "bob");
  CHECK_EQ(cluster.dogfs({"cp", "ada", "bob", "--as-new"}).exit_code, 0);
  CHECK_EQ(owner(), "ada");
}

TEST_CASE("a pattern restores the newest of each name, also from a removed directory") {
  const Cluster cluster = cluster_of_two();
  REQUIRE_EQ(cluster.dogfs({"trash", "1d"}).exit_code, 0);
  REQUIRE_EQ(cluster.dogfs({"mkdir", "-p", "/r/below"}).exit_code, 0);
  REQUIRE_EQ(cluster.put("/r/a", "old").exit_code, 0);
  REQUIRE_EQ(cluster.dogfs({"rm", "/r/a"}).exit_code, 0);
  for (const char* path : {"/r/a", "/r/below/b"}) REQUIRE_EQ(cluster.put(path, "new").exit_code, 0);
  REQUIRE_EQ(cluster.dogfs({"rm", "-r", "/r"}).exit_code, 0);
  CHECK_EQ(cluster.dogfs({"trash", "restore", "/r/*"}).out, "/r/a\n/r/below\n");
  for (const char* path : {"/r/a", "/r/below/b"}) CHECK((cluster.get(path) == "new"));
}

}  // namespace
}  // namespace dogfs::test
