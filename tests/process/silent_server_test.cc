// Tests how commands report a dead chunk server.

#include <algorithm>
#include <string>
#include <vector>

#include <nlohmann/json.hpp>

#include "tests/process/cluster.h"
#include "tests/process/waiting.h"

#include "tests/doctest.h"

namespace dogfs::test {
namespace {

using nlohmann::json;

// Returns each server's row, once `silent` is the only server shown as unresponsive.
std::vector<json> disks_without(const Cluster& cluster, const std::string& silent) {
  std::vector<json> rows;
  REQUIRE(eventually([&] {
    rows = cluster.dogfs({"admin", "disks", "--json"}).lines();
    return rows.size() == 3 && std::ranges::all_of(rows, [&](const json& row) {
             return row.value("answers", true) == (row.value("server", "") != silent);
           });
  }));
  return rows;
}

}  // namespace

TEST_CASE("a dead chunk server is shown as such, and its space is not counted") {
  const Cluster cluster({"--meta", "1", "--chunk", "3", "--policy", "rs-2-1"});
  REQUIRE_EQ(cluster.dogfs({"admin", "stand-ins", "off"}).exit_code, 0);
  const json before = cluster.dogfs({"df", "--json"}).lines().at(0);
  cluster.kill("chunk-2");
  const auto disks = disks_without(cluster, "chunk-2");
  REQUIRE_EQ(disks.size(), 3);
  for (size_t i = 0; i < disks.size(); ++i)
    CHECK_EQ(disks[i].at("server"), "chunk-" + std::to_string(i + 1));
  const std::string table = cluster.dogfs({"admin", "disks"}).out;
  const std::string row = table.substr(table.find("chunk-2"));
  CHECK(row.substr(0, row.find('\n')).find("does not answer") != std::string::npos);

  const json after = cluster.dogfs({"df", "--json"}).lines().at(0);
  CHECK_EQ(after.at("servers"), 2);
  CHECK_EQ(after.at("silent_servers"), 1);
  CHECK(after.at("capacity_bytes") < before.at("capacity_bytes"));
  CHECK(before.at("room_bytes") > 0);
  CHECK_EQ(after.at("room_bytes"), 0);
  const std::string text = cluster.dogfs({"df"}).out;
  CHECK(text.find("chunk-2") != std::string::npos);
  CHECK(text.find("nothing fits: rs-2-1 needs 3 servers, and 2 are live") != std::string::npos);

  // A restarted leader has never heard from the dead server.
  cluster.kill("meta-1");
  CHECK_EQ(cluster.control({"start", "meta-1"}).exit_code, 0);
  CHECK_EQ(disks_without(cluster, "chunk-2").size(), 3);
}

}  // namespace dogfs::test
