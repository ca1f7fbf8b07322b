// Local copies of private and read-only directories, made by a user who is subject to file modes.

#include <algorithm>
#include <csignal>
#include <filesystem>
#include <memory>

#include <unistd.h>

#include "tests/process/cluster.h"
#include "tests/process/waiting.h"

#include "tests/doctest.h"

namespace dogfs::test {
namespace {

namespace fs = std::filesystem;

int local_mode(const fs::path& path) { return static_cast<int>(fs::status(path).permissions()); }

std::vector<fs::path> temporaries_below(const fs::path& directory) {
  std::vector<fs::path> found;
  std::error_code not_yet;
  for (const auto& entry : fs::recursive_directory_iterator(directory, not_yet))
    if (entry.path().filename().string().starts_with(".dogfs-get.")) found.push_back(entry.path());
  return found;
}

// A cluster with the read-only directory /tree, and /tree/private, which only its owner may read.
class GuardedTree {
 public:
  const Cluster cluster{{"--meta", "1", "--chunk", "1", "--policy", "rep-1"}};
  const std::string copy = cluster.scratch() / "copy";
  const Arguments sync{"sync", "dogfs:/tree", copy, "--delete"};
  const Arguments get{"get", "-r", "/tree/.", copy};

  GuardedTree() {
    must({"mkdir", "-p", "/tree/private"});
    put_all("first");
    must({"chmod", "0555", "/tree"});
    must({"chmod", "0500", "/tree/private"});
  }
  ~GuardedTree() {
    std::error_code gone;
    for (const std::string& path : {copy, copy + "/private"})
      fs::permissions(path, fs::perms::owner_all, gone);
  }
  GuardedTree(const GuardedTree&) = delete;
  GuardedTree& operator=(const GuardedTree&) = delete;

  void must(const Arguments& arguments) const { REQUIRE_EQ(cluster.dogfs(arguments).exit_code, 0); }

  void put_all(const std::string& text) const {
    for (const std::string path : {"/tree/a", "/tree/private/b"}) {
      REQUIRE_EQ(cluster.put(path, text).exit_code, 0);
      must({"chmod", "0600", path});
    }
  }

  // Drops the capability that lets root ignore file modes.
  std::unique_ptr<Running> start(Arguments arguments) const {
    RunOptions options{.environment = "DOGFS_CLUSTER=" + cluster.directory()};
    if (::geteuid() == 0) {
      arguments.insert(arguments.begin(),
                       {"--bounding-set=-dac_override", "--inh-caps=-dac_override", DOGFS_PROGRAM});
      options.program = "/usr/bin/setpriv";
    }
    return std::make_unique<Running>(cluster.scratch(), arguments, options);
  }
  int exit_code(const Arguments& arguments) const { return start(arguments)->wait().exit_code; }

  pid_t chunk_server() const { return std::stoi(read_file(cluster.directory() + "/chunk-1/pid")); }

  // Starts a copy that cannot end: the bytes of /tree/large are out of reach.
  std::unique_ptr<Running> start_stuck(const Arguments& arguments) const {
    put_all("second");
    REQUIRE_EQ(cluster.put("/tree/large", noise(2 << 20, 1)).exit_code, 0);
    must({"chmod", "0600", "/tree/large"});
    ::kill(chunk_server(), SIGSTOP);
    auto running = start(arguments);
    const auto is_written = [](const fs::path& path) { return read_file(path) == "second"; };
    REQUIRE(eventually(
        [&] { return std::ranges::count_if(temporaries_below(copy), is_written) >= 2; }));
    return running;
  }
  void interrupt(Running& running) const {
    running.signal(SIGINT);
    CHECK_EQ(running.wait().exit_code, 128 + SIGINT);
    ::kill(chunk_server(), SIGCONT);
  }
};

}  // namespace

TEST_CASE("a local copy of read-only directories is brought up to date, and stays read-only") {
  const GuardedTree tree;
  REQUIRE_EQ(tree.exit_code(tree.sync), 0);
  for (const Arguments& command : {tree.sync, tree.get}) {
    CAPTURE(command[0]);
    tree.put_all(command[0]);
    CHECK_EQ(tree.exit_code(command), 0);
    CHECK_EQ(read_file(tree.copy + "/a"), command[0]);
    CHECK_EQ(read_file(tree.copy + "/private/b"), command[0]);
    CHECK_EQ(local_mode(tree.copy), 0555);
    CHECK_EQ(local_mode(tree.copy + "/private"), 0500);
  }
  tree.must({"rm", "-r", "/tree/private"});
  CHECK_EQ(tree.exit_code({"sync", "dogfs:/tree", tree.copy, "--delete", "--dry-run"}), 0);
  CHECK_EQ(tree.exit_code(tree.sync), 0);
  CHECK(!fs::exists(tree.copy + "/private"));

  // Once the original is writable, sync treats the copy's read-only mode as deliberate, and fails.
  tree.must({"chmod", "0755", "/tree"});
  REQUIRE_EQ(tree.cluster.put("/tree/new", "new").exit_code, 0);
  CHECK_EQ(tree.exit_code({"sync", "dogfs:/tree", tree.copy, "--dry-run"}), 5);
  CHECK_EQ(tree.exit_code(tree.sync), 5);
  CHECK(!fs::exists(tree.copy + "/new"));
}

TEST_CASE("a tree is not copied through a link to a directory") {
  const GuardedTree tree;
  const fs::path elsewhere = tree.cluster.scratch() / "elsewhere";
  fs::create_directory(elsewhere);
  write_file(elsewhere / "b", "mine");
  fs::create_directory(tree.copy);
  fs::create_directory_symlink(elsewhere, tree.copy + "/private");
  tree.must({"mkdir", "/tree/private/below"});
  CHECK_EQ(tree.exit_code(tree.get), 4);
  CHECK_EQ(read_file(elsewhere / "b"), "mine");
  CHECK(!fs::exists(elsewhere / "below"));
  CHECK_EQ(read_file(tree.copy + "/a"), "first");
}

TEST_CASE("what is private is so while it is copied") {
  const GuardedTree tree;
  const auto running = tree.start_stuck(tree.get);
  CHECK_EQ(local_mode(tree.copy + "/private"), 0700);
  for (const fs::path& file : temporaries_below(tree.copy)) CHECK_EQ(local_mode(file), 0600);
  tree.interrupt(*running);
}

TEST_CASE("an interrupted update of read-only directories leaves them as they were") {
  for (const bool syncs : {true, false}) {
    const GuardedTree tree;
    REQUIRE_EQ(tree.exit_code(tree.get), 0);
    tree.interrupt(*tree.start_stuck(syncs ? tree.sync : tree.get));
    CHECK_EQ(temporaries_below(tree.copy).size(), 0);
    CHECK_EQ(local_mode(tree.copy), 0555);
    CHECK_EQ(read_file(tree.copy + "/a"), "first");
  }
}

}  // namespace dogfs::test
