// The gateway of a local cluster in `dogfs cluster`.

#include <filesystem>
#include <string>

#include <nlohmann/json.hpp>
#include <unistd.h>

#include "tests/process/cluster.h"

#include "tests/doctest.h"

namespace dogfs::test {

TEST_CASE("status, kill, start and down know the gateway, and up names the console") {
  const Cluster cluster({"--meta", "1", "--chunk", "1", "--policy", "rep-1"});
  const auto last_row = [&] { return cluster.control({"status", "--json"}).lines().back(); };
  CHECK_EQ(last_row().at("type"), "node");
  CHECK_EQ(cluster.control({"kill", "gateway"}).exit_code, 3);

  // Below the ports that clusters choose. Another cluster would take 9000 while the gateway is
  // down.
  std::filesystem::create_directory(cluster.directory() + "/gateway");
  write_file(cluster.directory() + "/gateway/address",
             "127.0.0.1:" + std::to_string(10'000 + ::getpid() % 10'000) + "\n");
  const Outcome up = cluster.control({"up", "--gateway"});
  REQUIRE_EQ(up.exit_code, 0);
  const nlohmann::json live = last_row();
  CHECK_EQ(live.at("type"), "gateway");
  CHECK_EQ(live.at("state"), "live");
  const std::string address = live.at("address");
  CHECK(up.out.contains("console is at http://" + address + "/"));
  CHECK(cluster.control({"status"}).out.contains(address));
  CHECK_EQ(cluster.control({"start", "gateway"}).exit_code, 4);
  CHECK(cluster.control({"kill", "gatway"}).err.contains("chunk-1, gateway"));

  CHECK_EQ(cluster.control({"kill", "gateway"}).exit_code, 0);
  CHECK_EQ(last_row().at("running"), false);
  CHECK(cluster.control({"status"}).out.contains("gateway is down: dogfs cluster start gateway"));
  CHECK_EQ(cluster.control({"kill", "gateway"}).exit_code, 4);

  CHECK_EQ(cluster.control({"start", "gateway"}).exit_code, 0);
  CHECK_EQ(last_row().at("state"), "live");
  CHECK_EQ(last_row().at("address"), address);
  CHECK(cluster.control({"down"}).out.contains("gateway    stopped"));
}

}  // namespace dogfs::test
