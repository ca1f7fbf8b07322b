// Tests metadata servers that are started individually, as by systemd, with an unmounted disk or an
// incomplete data directory.

#include <csignal>
#include <filesystem>
#include <map>
#include <memory>
#include <thread>

#include <nlohmann/json.hpp>
#include <unistd.h>

#include "tests/process/cluster.h"
#include "tests/process/waiting.h"

#include "tests/doctest.h"

namespace dogfs::test {
namespace {

namespace fs = std::filesystem;

// Three servers, each at an address of loopback that no other process of these tests has.
class ThreeServers {
 public:
  static constexpr int kServers = 3;

  std::string address(int server) const {
    const int own = ::getpid();
    return "127." + std::to_string(1 + own / 250 % 250) + "." + std::to_string(own % 250) + "." +
           std::to_string(server) + ":7000";
  }
  std::string all() const { return address(1) + "," + address(2) + "," + address(3); }
  std::string directory(int server) const { return scratch / ("meta-" + std::to_string(server)); }

  void start(int server, bool founds = false) {
    Arguments arguments{"meta",          "--id",   std::to_string(server), "--listen",
                        address(server), "--data", directory(server)};
    if (founds)
      arguments.push_back("--bootstrap");
    else
      arguments.insert(arguments.end(), {"--join", all()});
    servers_[server] = std::make_unique<Running>(scratch, arguments);
  }
  void kill(int server) { servers_.erase(server); }
  // Stops the server and returns its outcome, including standard error.
  Outcome stop(int server) {
    servers_.at(server)->signal(SIGTERM);
    Outcome outcome = servers_.at(server)->wait();
    servers_.erase(server);
    return outcome;
  }

  // Whether any of the servers that run has logged this.
  bool said(const std::string& words) const {
    for (const auto& entry : fs::directory_iterator(scratch.path()))
      if (entry.path().extension() == ".err" &&
          read_file(entry.path()).find(words) != std::string::npos)
        return true;
    return false;
  }

  Outcome dogfs(Arguments arguments) const {
    arguments.insert(arguments.end(), {"--cluster", all()});
    return run(scratch, arguments);
  }
  // Returns the store of each responsive voter, by id. Waits until all three respond.
  std::map<int, std::string> stores() const {
    for (;;) {
      const Outcome group = dogfs({"admin", "group", "--json"});
      std::map<int, std::string> stores;
      if (group.exit_code == 0)
        for (const auto& member : group.lines().at(0).at("members"))
          if (member.at("part") == "voter" && member.at("heard"))
            stores[member.at("id")] = member.at("store");
      if (stores.size() == kServers) return stores;
      std::this_thread::sleep_for(std::chrono::milliseconds(100));
    }
  }
  // Like stores(), but waits until `server` has a store other than `former`.
  std::map<int, std::string> stores_without(int server, const std::string& former) const {
    for (;;)
      if (auto now = stores(); now.at(server) != former) return now;
  }

  const TemporaryDirectory scratch;

 private:
  std::map<int, std::unique_ptr<Running>> servers_;
};

bool keeps_a_log(const fs::path& directory) {
  for (const auto& entry : fs::directory_iterator(directory))
    if (entry.path().filename().string().starts_with("damaged-")) return true;
  return false;
}

}  // namespace

TEST_CASE("a founder whose disk is not mounted joins its own cluster, and again with its disk") {
  ThreeServers three;
  for (int server = 1; server <= ThreeServers::kServers; ++server) three.start(server);
  const Outcome early = three.dogfs({"ls", "/"});
  CHECK_EQ(early.exit_code, 6);
  const Outcome init = run(three.scratch, {"admin", "init", three.address(1), "--policy", "rep-1"});
  CAPTURE(init.err);
  REQUIRE_EQ(init.exit_code, 0);
  const auto first = three.stores();
  CHECK_EQ(run(three.scratch, {"admin", "init", three.address(2)}).exit_code, 4);
  CHECK_EQ(three.dogfs({"mkdir", "/before"}).exit_code, 0);

  three.kill(1);
  const std::string disk = three.scratch / "unmounted";
  fs::rename(three.directory(1), disk);
  three.start(1, true);
  const auto without = three.stores_without(1, first.at(1));
  CHECK_EQ(three.dogfs({"mkdir", "/without"}).exit_code, 0);
  const Outcome blank = three.stop(1);
  CAPTURE(blank.err);
  CHECK(blank.err.find("not mounted") != std::string::npos);

  fs::remove_all(three.directory(1));
  fs::rename(disk, three.directory(1));
  three.start(1, true);
  (void)three.stores_without(1, without.at(1));
  CHECK(keeps_a_log(three.directory(1)));
  for (const char* path : {"/before", "/without"})
    CHECK_EQ(three.dogfs({"stat", path}).exit_code, 0);
}

TEST_CASE("a metadata directory that lost a part, or all and has no peers, is refused in words") {
  const Cluster cluster({"--meta", "1", "--chunk", "1", "--policy", "rep-1"});
  CHECK_EQ(cluster.put("/file", "bytes").exit_code, 0);
  const fs::path data = fs::path(cluster.directory()) / "meta-1/data";
  const fs::path away = cluster.scratch() / "away";
  fs::create_directory(away);
  const auto refused = [&](std::vector<std::string> parts, const std::string& word) {
    cluster.kill("meta-1");
    std::erase_if(parts, [&](const std::string& part) { return !fs::exists(data / part); });
    for (const auto& part : parts) fs::rename(data / part, away / part);
    const Outcome up = cluster.control({"up"});
    CAPTURE(up.err);
    CHECK_NE(up.exit_code, 0);
    for (const std::string& text : {data.string(), word})
      CHECK(up.err.find(text) != std::string::npos);
    for (const auto& part : parts) {
      fs::remove_all(data / part);
      fs::rename(away / part, data / part);
    }
    cluster.up();
    CHECK((cluster.get("/file") == "bytes"));
  };
  refused({"identity"}, "no file 'identity'");
  refused({"wal"}, "no log");
  refused({"identity", "wal", "snapshots", "starts"}, "not mounted");
}

TEST_CASE("a server between two clusters says how to get out, once a minute") {
  ThreeServers three;
  for (const int founder : {1, 2}) {
    three.start(founder, true);
    REQUIRE(eventually([&] {
      return run(three.scratch, {"admin", "group", "--cluster", three.address(founder)})
                 .exit_code == 0;
    }));
  }
  three.start(3);
  REQUIRE(eventually([&] { return three.said("move its data directory away"); }));
  std::this_thread::sleep_for(std::chrono::seconds(2));
  const std::string log = three.stop(3).err;
  CAPTURE(log);
  CHECK(log.find("its disk is not mounted: stop it and mount it") != std::string::npos);
  const std::string warning = "does not join yet";
  CHECK_EQ(log.find(warning), log.rfind(warning));
}

TEST_CASE("servers whose address is not there yet end so that they are started again") {
  const TemporaryDirectory scratch;
  const Arguments kinds[] = {{"meta", "--id", "1", "--bootstrap"},
                             {"chunk", "--name", "c", "--join", "127.0.0.1:1"}};
  for (Arguments arguments : kinds) {
    arguments.insert(arguments.end(), {"--listen", "192.0.2.1:7000", "--data", scratch / "data"});
    const Outcome early = run(scratch, arguments);
    CAPTURE(early.err);
    CHECK_EQ(early.exit_code, 6);
    CHECK(early.err.find("this machine has no such address, or not yet") != std::string::npos);
  }
}

TEST_CASE("a server refuses the data directory of one of the other kind, and says whose it is") {
  const Cluster cluster({"--meta", "1", "--chunk", "1", "--policy", "rep-1"});
  CHECK_EQ(cluster.put("/file", "bytes").exit_code, 0);
  const fs::path servers = cluster.directory();
  const auto config_with = [&](const std::string& server, const std::string& other) {
    auto config = nlohmann::json::parse(read_file(servers / server / "server.json"));
    config["data"] = (servers / other / "data").string();
    write_file(cluster.scratch() / (server + ".json"), config.dump());
    return cluster.scratch() / (server + ".json");
  };
  CHECK_EQ(cluster.control({"down"}).exit_code, 0);
  const Outcome chunk =
      run(cluster.scratch(), {"chunk", "--config", config_with("chunk-1", "meta-1")});
  CAPTURE(chunk.err);
  CHECK_EQ(chunk.exit_code, 4);
  CHECK_NE(chunk.err.find("is the data directory of a metadata server"), std::string::npos);
  const Outcome meta =
      run(cluster.scratch(), {"meta", "--config", config_with("meta-1", "chunk-1")});
  CAPTURE(meta.err);
  CHECK_EQ(meta.exit_code, 4);
  CHECK_NE(meta.err.find("is the data directory of a chunk server"), std::string::npos);
  cluster.up();
  CHECK((cluster.get("/file") == "bytes"));
}

}  // namespace dogfs::test
