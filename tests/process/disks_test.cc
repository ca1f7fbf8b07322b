// Chunk servers with several data directories.

#include <algorithm>
#include <csignal>
#include <filesystem>
#include <map>
#include <string>
#include <vector>

#include <nlohmann/json.hpp>

#include "tests/process/cluster.h"
#include "tests/process/waiting.h"

#include "tests/doctest.h"

namespace dogfs::test {
namespace {

namespace fs = std::filesystem;

struct DiskRow {
  bool failed = false;
  uint64_t shards = 0;
  uint64_t capacity = 0;
  std::string failure;
};

// What `admin disks` says of one server, by the last part of the directory's path.
std::map<std::string, DiskRow> disks_of(const Cluster& cluster, const std::string& server) {
  std::map<std::string, DiskRow> disks;
  for (const auto& row : cluster.dogfs({"admin", "disks", "--json"}).lines())
    if (row.value("server", "") == server)
      disks[fs::path(row.at("directory").get<std::string>()).filename()] = {
          row.at("failed"), row.at("shards"), row.at("capacity_bytes"), row.at("failure")};
  return disks;
}

std::string node_state(const Cluster& cluster, const std::string& name) {
  for (const auto& row : cluster.control({"status", "--json"}).lines())
    if (row.value("name", "") == name) return row.at("state");
  return "";
}

size_t shard_files(const fs::path& directory) {
  size_t count = 0;
  for (const auto& entry : fs::recursive_directory_iterator(directory / "shards"))
    count += entry.path().extension() == ".shard";
  return count;
}

}  // namespace

TEST_CASE("a disk is emptied, and stays so across a restart until that is cancelled") {
  const Cluster cluster({"--chunk", "3", "--policy", "rs-2-1", "--disks", "2"});
  const fs::path emptied = fs::path(cluster.directory()) / "chunk-2" / "data-2";
  size_t files = 0;
  const auto put = [&] {
    ++files;
    REQUIRE_EQ(
        cluster.put("/f" + std::to_string(files), noise(200'000, files), {"--no-pack"}).exit_code,
        0);
    return shard_files(emptied);
  };
  REQUIRE(eventually([&] { return put() >= 3; }));
  CHECK_EQ(cluster.dogfs({"admin", "drain", "chunk-2:nowhere"}).exit_code, 3);
  const Outcome plan = cluster.dogfs({"admin", "drain", "chunk-2:data-2", "--plan", "--json"});
  CHECK_GE(plan.lines().at(1).at("bytes"), 300'000);
  CHECK_EQ(plan.lines().at(0).at("draining"), false);
  CHECK_EQ(cluster.dogfs({"admin", "drain", "chunk-2:" + emptied.string() + "/"}).exit_code, 0);
  CHECK_EQ(shard_files(emptied), 0u);
  CHECK_EQ(cluster.dogfs({"admin", "drain", "chunk-2:data"}).exit_code, 4);  // the last one
  cluster.kill("chunk-2");
  cluster.up();
  for (int i = 0; i < 10; ++i) CHECK_EQ(put(), 0u);
  CHECK_EQ(cluster.dogfs({"admin", "drain", "chunk-2:data-2", "--cancel"}).exit_code, 0);
  CHECK(eventually([&] { return put() > 0; }));
  cluster.kill("chunk-1");
  for (size_t i = 1; i <= files; ++i)
    CHECK((cluster.get("/f" + std::to_string(i)) == noise(200'000, i)));
}

TEST_CASE("a disk that fails in use takes down its shards, and its server goes on") {
  const Cluster cluster({"--chunk", "3", "--policy", "rs-2-1", "--disks", "2"});
  std::vector<std::string> contents;
  const auto put = [&] {
    contents.push_back(noise(200'000, contents.size() + 1));
    const Outcome stored =
        cluster.put("/f" + std::to_string(contents.size() - 1), contents.back(), {"--no-pack"});
    INFO(stored.err);
    CHECK_EQ(stored.exit_code, 0);
  };
  const auto all_right = [&] {
    for (size_t i = 0; i < contents.size(); ++i)
      CHECK((cluster.get("/f" + std::to_string(i)) == contents[i]));
  };
  for (int i = 0; i < 12; ++i) put();
  const fs::path server = fs::path(cluster.directory()) / "chunk-2";
  CHECK_EQ(shard_files(server / "data") + shard_files(server / "data-2"), 12u);
  CHECK_GT(shard_files(server / "data-2"), 0u);
  std::map<std::string, DiskRow> disks;
  // A new leader knows no disks until the next heartbeat.
  const auto lists_both = [&] {
    disks = disks_of(cluster, "chunk-2");
    return disks.size() == 2;
  };
  REQUIRE(eventually(lists_both));
  CHECK_FALSE(disks.at("data-2").failed);

  // Nothing can be written or read there any more.
  fs::rename(server / "data-2" / "shards", server / "shards-of-a-dead-disk");
  write_file(server / "data-2" / "shards", "not a directory");
  for (int i = 0; i < 8; ++i) put();
  // Only a use shows the failure, and the puts so far may all have chosen the other disk.
  REQUIRE(eventually([&] {
    if (lists_both() && disks.at("data-2").failed) return true;
    put();
    return false;
  }));
  CHECK_FALSE(disks.at("data").failed);
  CHECK_GT(disks.at("data").shards, 0u);
  CHECK_EQ(disks.at("data-2").capacity, 0u);
  CHECK_NE(disks.at("data-2").failure, "");
  CHECK(eventually([&] { return cluster.control({"status"}).out.contains("FAILED"); }));
  CHECK(eventually([&] { return node_state(cluster, "chunk-2") == "live"; }));
  all_right();

  // It is the same server at the next start, with what is left; and with both when it is mended.
  for (const bool mended : {false, true}) {
    cluster.kill("chunk-2");
    if (mended) {
      fs::remove(server / "data-2" / "shards");
      fs::rename(server / "shards-of-a-dead-disk", server / "data-2" / "shards");
    }
    cluster.up();
    CHECK(eventually([&] {
      const auto row = disks_of(cluster, "chunk-2");
      return row.size() == 2 && row.at("data-2").failed != mended;
    }));
    put();
    all_right();
  }
}

TEST_CASE("a blank directory is taken for a new disk, not in the place of one that is missing") {
  const Cluster cluster({"--chunk", "3", "--policy", "rs-2-1", "--disks", "2"});
  const std::string content = noise(300'000, 7);
  CHECK_EQ(cluster.put("/f", content, {"--no-pack"}).exit_code, 0);
  const fs::path server = fs::path(cluster.directory()) / "chunk-1";
  cluster.kill("chunk-1");
  const bool on_second = shard_files(server / "data-2") > 0;
  const fs::path lost = server / (on_second ? "data-2" : "data");
  fs::rename(lost, server / "elsewhere");
  cluster.up();
  std::map<std::string, DiskRow> disks;
  CHECK(eventually([&] {
    disks = disks_of(cluster, "chunk-1");
    return disks.size() == 2 && disks.at(lost.filename()).failed;
  }));
  CHECK_NE(disks.at(lost.filename()).failure.find("--replace-lost"), std::string::npos);
  CHECK((cluster.get("/f") == content));
  // It was not mounted, that is all.
  cluster.kill("chunk-1");
  fs::remove_all(lost);
  fs::rename(server / "elsewhere", lost);
  // A directory of another server beside it is refused.
  const fs::path other = fs::path(cluster.directory()) / "chunk-2" / "data";
  const fs::path config = server / "server.json";
  auto wrong = nlohmann::json::parse(read_file(config));
  cluster.kill("chunk-2");
  wrong["more_data"] = {other.string()};
  wrong["data"] = (server / "data").string();
  write_file(cluster.scratch() / "wrong.json", wrong.dump());
  const Outcome refused =
      run(cluster.scratch(), {"chunk", "--config", cluster.scratch() / "wrong.json"});
  CHECK_EQ(refused.exit_code, 4);
  CHECK_NE(refused.err.find("give each server its own directories"), std::string::npos);
  cluster.up();
  CHECK(eventually([&] {
    const auto row = disks_of(cluster, "chunk-1");
    return row.size() == 2 && !row.at("data").failed && !row.at("data-2").failed;
  }));
  CHECK((cluster.get("/f") == content));
}

TEST_CASE("a disk that is mounted after the start of its server is used without a restart") {
  const Cluster cluster({"--meta", "1", "--chunk", "1", "--policy", "rep-1", "--disks", "2"});
  const std::string content = noise(100'000, 7);
  CHECK_EQ(cluster.put("/f", content, {"--no-pack"}).exit_code, 0);
  const fs::path server = fs::path(cluster.directory()) / "chunk-1";
  cluster.kill("chunk-1");
  const fs::path late = server / (shard_files(server / "data") > 0 ? "data" : "data-2");
  fs::rename(late, server / "elsewhere");
  cluster.up();
  const auto has_failed = [&] {
    const auto rows = disks_of(cluster, "chunk-1");
    return rows.contains(late.filename()) && rows.at(late.filename()).failed;
  };
  REQUIRE(eventually(has_failed));
  fs::rename(late, server / "mount-point");
  fs::rename(server / "elsewhere", late);
  CHECK(eventually([&] { return !has_failed(); }));
  CHECK((cluster.get("/f") == content));
  CHECK(fs::is_empty(server / "mount-point"));
}

TEST_CASE("what lies in a directory that was not given cannot be read now, and is not lost") {
  const Cluster cluster({"--meta", "1", "--chunk", "1", "--policy", "rep-1", "--disks", "2"});
  const std::string content = noise(100'000, 7);
  CHECK_EQ(cluster.put("/f", content, {"--no-pack"}).exit_code, 0);
  const fs::path server = fs::path(cluster.directory()) / "chunk-1";
  cluster.kill("chunk-1");
  auto config = nlohmann::json::parse(read_file(server / "server.json"));
  config["data"] = (server / (shard_files(server / "data") > 0 ? "data-2" : "data")).string();
  config.erase("more_data");
  write_file(cluster.scratch() / "forgetful.json", config.dump());
  Running forgetful(cluster.scratch(), {"chunk", "--config", cluster.scratch() / "forgetful.json"});
  REQUIRE(eventually([&] { return disks_of(cluster, "chunk-1").contains("(not given)"); }));
  CHECK(disks_of(cluster, "chunk-1").at("(not given)").failed);
  const Outcome got = cluster.dogfs({"get", "/f", cluster.scratch() / "copy"});
  CHECK_EQ(got.exit_code, 6);
  CHECK_NE(got.err.find("cannot be read now"), std::string::npos);
  forgetful.signal(SIGTERM);
  CHECK_NE(forgetful.wait().err.find("1 of the 2 directories of this server is missing"),
           std::string::npos);
  cluster.up();
  CHECK((cluster.get("/f") == content));
}

TEST_CASE("a server whose disk is not mounted is refused, and loses nothing") {
  const Cluster cluster({"--meta", "1", "--chunk", "3", "--policy", "rs-2-1"});
  const std::string content = noise(300'000, 7);
  CHECK_EQ(cluster.put("/f", content, {"--no-pack"}).exit_code, 0);
  const fs::path server = fs::path(cluster.directory()) / "chunk-1";
  cluster.kill("chunk-1");
  fs::rename(server / "data", server / "disk");
  const Outcome refused = run(cluster.scratch(), {"chunk", "--config", server / "server.json"});
  CHECK_EQ(refused.exit_code, 4);
  CAPTURE(refused.err);
  for (const std::string& word :
       {(server / "data").string(), std::string("mount it"), std::string("--replace-lost")})
    CHECK_NE(refused.err.find(word), std::string::npos);
  // Somebody says that it is lost, and it is not: then both have their shards.
  auto config = nlohmann::json::parse(read_file(server / "server.json"));
  config["replace_lost"] = true;
  write_file(cluster.scratch() / "replacing.json", config.dump());
  // Otherwise repair may move the old disk's shard of /f to the blank disk, which is removed below.
  cluster.kill("chunk-2");
  {
    Running blank(cluster.scratch(), {"chunk", "--config", cluster.scratch() / "replacing.json"});
    // The server writes its identity once the cluster has accepted it.
    REQUIRE(eventually([&] { return fs::exists(server / "data" / "identity"); }));
    const Arguments on_both{"--no-pack", "--policy", "rep-2"};
    CHECK(eventually([&] { return cluster.put("/g", content, on_both).exit_code == 0; }));
    blank.signal(SIGTERM);
    CHECK_EQ(blank.wait().exit_code, 0);
  }
  CHECK_GT(shard_files(server / "data"), 0u);
  fs::remove_all(server / "data");
  fs::rename(server / "disk", server / "data");
  cluster.up();
  cluster.kill("chunk-2");
  CHECK((cluster.get("/f") == content));
}

TEST_CASE("a blank server does not wait for the name of one that runs") {
  const Cluster cluster({"--meta", "1", "--chunk", "2", "--policy", "rep-2"});
  REQUIRE(eventually([&] { return node_state(cluster, "chunk-2") == "live"; }));
  const fs::path server = fs::path(cluster.directory()) / "chunk-2";
  auto config = nlohmann::json::parse(read_file(server / "server.json"));
  const std::string address = config.at("listen");
  config["listen"] = "127.0.0.1:0";
  config["data"] = cluster.scratch() / "blank";
  config["replace_lost"] = true;
  write_file(cluster.scratch() / "second.json", config.dump());
  const Outcome refused =
      run(cluster.scratch(), {"chunk", "--config", cluster.scratch() / "second.json"});
  CAPTURE(refused.err);
  CHECK_EQ(refused.exit_code, 4);
  CHECK_NE(refused.err.find("runs at " + address), std::string::npos);
}

TEST_CASE("a server that is given the directory of another says whose it is") {
  const Cluster cluster({"--meta", "1", "--chunk", "2", "--policy", "rep-2"});
  const fs::path servers = cluster.directory();
  for (const char* server : {"chunk-1", "chunk-2"}) cluster.kill(server);
  auto config = nlohmann::json::parse(read_file(servers / "chunk-1" / "server.json"));
  const std::string other = servers / "chunk-2" / "data";
  config["data"] = other;
  write_file(cluster.scratch() / "swapped.json", config.dump());
  const Outcome refused =
      run(cluster.scratch(), {"chunk", "--config", cluster.scratch() / "swapped.json"});
  CAPTURE(refused.err);
  CHECK_EQ(refused.exit_code, 4);
  CHECK_NE(refused.err.find(other + " belongs to chunk-2"), std::string::npos);
}

TEST_CASE("flipped bits in shard files are never read, and are mended") {
  const Cluster cluster({"--chunk", "3", "--policy", "rs-2-1"});
  const auto narrow = [&] {
    for (const auto& line : cluster.control({"status", "--json"}).lines())
      if (line.value("type", "") == "cluster" && line.at("blocks_below_full_width").is_number())
        return line.at("blocks_below_full_width").get<uint64_t>();
    return uint64_t{0};
  };
  std::map<fs::path, std::string> flipped;
  // A file that is gone, or holds something else, was found to be damaged.
  const auto found = [&] {
    return std::ranges::count_if(
        flipped, [](const auto& file) { return read_file(file.first) != file.second; });
  };
  std::vector<std::string> contents;
  const auto all_right = [&] {
    for (size_t i = 0; i < contents.size(); ++i)
      CHECK((cluster.get("/f" + std::to_string(i)) == contents[i]));
  };
  // From the end of a shard file: footer, its version, table, cells.
  const uint64_t places[] = {100, 10, 130, 5000, 50'000};
  for (size_t i = 0; i < std::size(places); ++i) {
    contents.push_back(noise(200'000, i));
    CHECK_EQ(cluster.put("/f" + std::to_string(i), contents.back(), {"--no-pack"}).exit_code, 0);
    // The newest shard of one server.
    const fs::path shards =
        fs::path(cluster.directory()) / ("chunk-" + std::to_string(i % 3 + 1)) / "data" / "shards";
    fs::path newest;
    for (const auto& entry : fs::directory_iterator(shards))
      if (newest.empty() || fs::last_write_time(entry.path()) > fs::last_write_time(newest))
        newest = entry.path();
    std::string bytes = read_file(newest);
    bytes[bytes.size() - places[i]] ^= 4;
    write_file(newest, bytes);
    flipped[newest] = bytes;
    all_right();
  }
  cluster.kill_all();
  cluster.up();
  all_right();
  CHECK(eventually([&] { return found() >= 2; }));  // footers are read at the start
  CHECK(eventually([&] { return narrow() == 0; }));
  all_right();
}

}  // namespace dogfs::test
