// Metadata servers that were started a moment ago, and commands that refer to them.

#include <memory>
#include <set>
#include <string>
#include <thread>

#include <nlohmann/json.hpp>
#include <unistd.h>

#include "tests/process/cluster.h"
#include "tests/process/waiting.h"

#include "tests/doctest.h"

namespace dogfs::test {
namespace {

// An address of loopback that no other process of these tests has.
std::string address(int server) {
  const int own = ::getpid();
  return "127." + std::to_string(1 + own / 250 % 250) + "." + std::to_string(own % 250) + "." +
         std::to_string(server) + ":7000";
}

std::set<std::string> voters(const Cluster& cluster) {
  std::set<std::string> names;
  const Outcome group = cluster.dogfs({"admin", "group", "--json"});
  if (group.exit_code != 0) return names;
  for (const auto& member : group.lines().at(0).at("members"))
    if (member.at("part") == "voter") names.insert(member.at("name"));
  return names;
}

std::string metadata_of(const Cluster& cluster) {
  std::string all;
  for (const auto& line : cluster.control({"status", "--json"}).lines())
    if (line.value("kind", "") == "metadata")
      all += (all.empty() ? "" : ",") + line.at("address").get<std::string>();
  return all;
}

std::unique_ptr<Running> start(const TemporaryDirectory& scratch, int server,
                               const std::string& join) {
  return std::make_unique<Running>(
      scratch, Arguments{"meta", "--id", std::to_string(server), "--listen", address(server),
                         "--join", join, "--data", scratch / ("new-" + std::to_string(server))});
}

}  // namespace

TEST_CASE(
    "a new metadata server replaces another, whether it has joined by itself or just starts") {
  const Cluster cluster({"--chunk", "1", "--policy", "rep-1"});
  const std::string join = metadata_of(cluster);
  auto fourth = start(cluster.scratch(), 4, join);
  const Outcome at_once = cluster.dogfs({"admin", "replace", "meta-3", address(4)});
  CAPTURE(at_once.err);
  CHECK_EQ(at_once.exit_code, 0);
  CHECK((voters(cluster) == std::set<std::string>{"meta-1", "meta-2", "meta-4"}));

  const auto fifth = start(cluster.scratch(), 5, join);
  REQUIRE(eventually([&] { return voters(cluster).contains("meta-5"); }));
  const Outcome add = cluster.dogfs({"admin", "add", address(5)});
  CHECK_EQ(add.exit_code, 4);
  CHECK(add.err.find("meta-5 is a member of the group already") != std::string::npos);
  const Outcome later = cluster.dogfs({"admin", "replace", "meta-2", address(5)});
  CAPTURE(later.err);
  CHECK_EQ(later.exit_code, 0);
  CHECK((voters(cluster) == std::set<std::string>{"meta-1", "meta-4", "meta-5"}));

  REQUIRE_EQ(cluster.dogfs({"admin", "transfer", "meta-4"}).exit_code, 0);
  fourth.reset();  // stops the leader
  for (const Arguments& command : {Arguments{"admin", "replace", "meta-1", address(4)},
                                   Arguments{"admin", "init", address(4)}}) {
    const Outcome nobody = cluster.dogfs(command);
    CAPTURE(nobody.err);
    CHECK_EQ(nobody.exit_code, 6);
    CHECK(nobody.err.find("no metadata server answers at " + address(4)) != std::string::npos);
  }
}

TEST_CASE("a metadata server is not replaced by one that votes already") {
  const Cluster cluster({"--chunk", "1", "--policy", "rep-1"});
  std::string second;
  for (const auto& member : cluster.dogfs({"admin", "group", "--json"}).lines().at(0).at("members"))
    if (member.at("name") == "meta-2") second = member.at("address");
  for (const Arguments& more : {Arguments{"--dry-run"}, Arguments{}}) {
    Arguments replace{"admin", "replace", "meta-3", second};
    replace.insert(replace.end(), more.begin(), more.end());
    const Outcome refused = cluster.dogfs(replace);
    CHECK_EQ(refused.exit_code, 4);
    CHECK(refused.err.find("meta-2 is a member already; to take meta-3 out: dogfs admin remove "
                           "meta-3") != std::string::npos);
  }
  CHECK_EQ(voters(cluster).size(), 3u);
}

TEST_CASE("the last metadata server is not removed, and called by its name") {
  const Cluster cluster({"--meta", "1", "--chunk", "1", "--policy", "rep-1"});
  const Outcome refused = cluster.dogfs({"admin", "remove", "1"});
  CHECK_EQ(refused.exit_code, 4);
  CHECK(refused.err.find("meta-1 is the last voter") != std::string::npos);
}

TEST_CASE("init waits for a server that is starting") {
  const TemporaryDirectory scratch;
  Running init(scratch, {"admin", "init", address(1), "--policy", "rep-1"});
  std::this_thread::sleep_for(std::chrono::milliseconds(500));
  const auto server = start(scratch, 1, address(1));
  const Outcome founded = init.wait();
  CAPTURE(founded.err);
  CHECK_EQ(founded.exit_code, 0);
}

}  // namespace dogfs::test
