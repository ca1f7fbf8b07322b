// Tests how `dogfs cluster` manages the gateway of a local cluster.

#include <string>

#include <nlohmann/json.hpp>

#include "tests/process/cluster.h"

#include "tests/doctest.h"

namespace dogfs::test {

TEST_CASE("status, kill, start and down know the gateway, and up names the console") {
  const Cluster cluster({"--meta", "1", "--chunk", "1", "--policy", "rep-1"});
  const auto last_row = [&] { return cluster.control({"status", "--json"}).lines().back(); };
  CHECK_EQ(last_row().at("type"), "node");
  CHECK_EQ(cluster.control({"kill", "gateway"}).exit_code, 3);

  const Outcome up = cluster.control({"up", "--gateway", "--gateway-port", "0"});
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

TEST_CASE("--gateway-port chooses the port of the gateway, and the cluster keeps it") {
  const Cluster cluster(
      {"--meta", "1", "--chunk", "1", "--policy", "rep-1", "--gateway-port", "0"});
  const auto port_in = [](const nlohmann::json& row) {
    const std::string address = row.at("address");
    return address.substr(address.rfind(':') + 1);
  };
  const auto rows = [&] { return cluster.control({"status", "--json"}).lines(); };
  const auto up_on = [&](const std::string& port) {
    return cluster.control({"up", "--gateway-port", port});
  };
  REQUIRE_EQ(rows().back().at("type"), "gateway");
  const std::string first = port_in(rows().back());
  CHECK_NE(first, "9000");
  CHECK_EQ(up_on("0").exit_code, 0);
  CHECK_EQ(up_on(first).exit_code, 0);
  CHECK_EQ(port_in(rows().back()), first);
  CHECK_EQ(up_on("65536").exit_code, 2);
  CHECK_EQ(up_on("http").exit_code, 2);

  const Cluster other({"--meta", "1", "--chunk", "1", "--policy", "rep-1", "--gateway-port", "0"});
  const std::string second = port_in(other.control({"status", "--json"}).lines().back());
  const Outcome running = up_on(second);
  CHECK_EQ(running.exit_code, 4);
  CHECK(running.err.contains("stop it first: dogfs cluster kill gateway"));

  cluster.kill("gateway");
  const Outcome taken = up_on(second);
  CHECK_EQ(taken.exit_code, 4);
  CHECK(taken.err.contains("port " + second + " is taken"));
  CHECK_EQ(port_in(rows().back()), first);

  REQUIRE_EQ(other.control({"down"}).exit_code, 0);
  CHECK_EQ(up_on(second).exit_code, 0);
  REQUIRE_EQ(cluster.control({"down"}).exit_code, 0);
  cluster.up();
  CHECK_EQ(port_in(rows().back()), second);
  CHECK_EQ(rows().back().at("state"), "live");
}

}  // namespace dogfs::test
