// Directories of local clusters that are copied and moved: no command of one reaches the processes
// of another.

#include <filesystem>

#include <nlohmann/json.hpp>

#include "tests/process/cluster.h"
#include "tests/process/waiting.h"

#include "tests/doctest.h"

namespace dogfs::test {
namespace {

namespace fs = std::filesystem;

// A copied or moved cluster directory. The destructor stops any cluster that runs in it.
class Directory {
 public:
  Directory(const Cluster& original, const std::string& name)
      : scratch_(original.scratch()), path_(scratch_ / name) {}
  ~Directory() { (void)control("down"); }
  Directory(const Directory&) = delete;
  Directory& operator=(const Directory&) = delete;

  const std::string& path() const { return path_; }
  Outcome control(const std::string& verb) const {
    return run(scratch_, {"cluster", verb, "--dir", path_});
  }
  Outcome dogfs(Arguments arguments) const {
    arguments.insert(arguments.end(), {"--cluster", path_});
    return run(scratch_, arguments);
  }

 private:
  const TemporaryDirectory& scratch_;
  const std::string path_;
};

std::vector<std::string> addresses(const std::string& directory) {
  std::vector<std::string> result;
  for (const auto& node : nlohmann::json::parse(read_file(directory + "/cluster.json")).at("nodes"))
    result.push_back(node.at("address"));
  return result;
}

// Copies a running cluster's directory. Retries, since a server may rename a file during the copy.
void copy_running(const Cluster& cluster, const Directory& target) {
  REQUIRE(eventually([&] {
    fs::remove_all(target.path());
    std::error_code error;
    fs::copy(cluster.directory(), target.path(), fs::copy_options::recursive, error);
    return !error;
  }));
}

}  // namespace

TEST_CASE("what is done to a copy of a running cluster is not done to the original") {
  const Cluster original({"--meta", "3", "--chunk", "3", "--policy", "rs-2-1"});
  const std::string bytes = noise(200'000, 1);
  CHECK_EQ(original.put("/file", bytes, {"--no-pack"}).exit_code, 0);
  const auto processes = original.pids();
  const Directory copy(original, "copy");
  const Directory second(original, "second");
  copy_running(original, copy);
  copy_running(original, second);

  // A server started by hand in the copy refuses to run, even before any other command touched it.
  const std::string config = copy.path() + "/chunk-1/server.json";
  const Outcome by_hand = run(original.scratch(), {"chunk", "--config", config});
  CHECK_EQ(by_hand.exit_code, 4);
  CHECK(by_hand.err.find("dogfs cluster up --dir " + copy.path()) != std::string::npos);
  CHECK_EQ(second.control("down").exit_code, 0);
  CHECK_EQ(original.pids(), processes);

  const Outcome up = copy.control("up");
  CAPTURE(up.err);
  REQUIRE_EQ(up.exit_code, 0);
  for (const auto& address : addresses(original.directory()))
    CHECK(up.out.find(address) == std::string::npos);
  CHECK_EQ(copy.dogfs({"cat", "/file"}).out, bytes);
  CHECK_EQ(copy.dogfs({"rm", "/file"}).exit_code, 0);
  CHECK_EQ(copy.dogfs({"mkdir", "/only-in-the-copy"}).exit_code, 0);
  CHECK((original.get("/file") == bytes));
  CHECK_EQ(original.dogfs({"stat", "/only-in-the-copy"}).exit_code, 3);
  CHECK_EQ(copy.control("down").exit_code, 0);
  CHECK_EQ(original.pids(), processes);
  CHECK((original.get("/file") == bytes));
}

TEST_CASE("a cluster that was moved is the same one, down or running") {
  const Cluster cluster({"--meta", "1", "--chunk", "1", "--policy", "rep-1"});
  CHECK_EQ(cluster.put("/file", "bytes").exit_code, 0);
  const auto before = addresses(cluster.directory());
  const Directory moved(cluster, "moved");
  fs::rename(cluster.directory(), moved.path());
  CHECK_EQ(moved.dogfs({"cat", "/file"}).out, "bytes");
  CHECK_EQ(moved.control("down").exit_code, 0);
  CHECK_EQ(moved.control("up").exit_code, 0);
  CHECK_EQ(moved.dogfs({"cat", "/file"}).out, "bytes");
  CHECK_EQ(addresses(moved.path()), before);
}

}  // namespace dogfs::test
