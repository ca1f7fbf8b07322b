// Tests how `dogfs why` and `dogfs fsck` report missing shards.

#include <filesystem>
#include <string>

#include <nlohmann/json.hpp>

#include "tests/process/cluster.h"
#include "tests/process/waiting.h"

#include "tests/doctest.h"

namespace dogfs::test {
namespace {

namespace fs = std::filesystem;

// Removes one shard file behind the server's back.
void lose_shard(const Cluster& cluster, const std::string& server) {
  const fs::path shards = fs::path(cluster.directory()) / server / "data" / "shards";
  const fs::directory_iterator files(shards);
  REQUIRE(files != fs::directory_iterator());
  fs::remove(files->path());
}

nlohmann::json summary_of(const Outcome& outcome) { return outcome.lines().back(); }

}  // namespace

TEST_CASE("a shard that is not where it should be is told, found and made anew") {
  const Cluster cluster({"--chunk", "4", "--policy", "rs-2-1"});
  const std::string content = noise(300'000, 3);
  CHECK_EQ(cluster.put("/f", content, {"--no-pack"}).exit_code, 0);
  CHECK_EQ(cluster.put("/small", "in the metadata").exit_code, 0);
  CHECK_EQ(cluster
               .dogfs({"status", "--wait", "healthy", "--timeout",
                       std::to_string(kPatience.count()) + "s"})
               .exit_code,
           0);
  const Outcome whole = cluster.dogfs({"fsck", "--json"});
  CAPTURE(whole.out);
  CHECK_EQ(whole.exit_code, 0);
  CHECK(summary_of(whole).at("whole").get<bool>());
  CHECK_EQ(summary_of(whole).at("files"), 2);

  const auto block = cluster.dogfs({"why", "/f", "--json"}).lines().at(0);
  CHECK_EQ(block.at("there"), 3);
  CHECK_EQ(block.at("needed"), 2);
  CHECK_EQ(block.at("shards").at(1).at("role"), "data");
  CHECK_EQ(block.at("shards").at(2).at("role"), "parity");
  lose_shard(cluster, block.at("shards").at(1).at("server"));
  const Outcome damaged = cluster.dogfs({"fsck"});
  CAPTURE(damaged.out);
  CHECK_EQ(damaged.exit_code, 7);
  CHECK_NE(damaged.out.find("1 shard missing"), std::string::npos);
  CHECK_EQ(cluster
               .dogfs({"status", "--wait", "healthy", "--timeout",
                       std::to_string(kPatience.count()) + "s"})
               .exit_code,
           0);
  CHECK(eventually([&] { return cluster.dogfs({"fsck"}).exit_code == 0; }));
  CHECK((cluster.get("/f") == content));
}

TEST_CASE("a deep check finds rotten bytes, and then every check knows, in the trash too") {
  const Cluster cluster({"--chunk", "3", "--policy", "rs-2-1"});
  CHECK_EQ(cluster.put("/f", noise(300'000, 3), {"--no-pack"}).exit_code, 0);
  CHECK_EQ(cluster.dogfs({"fsck", "--deep", "--names-only"}).exit_code, 0);
  for (const auto& file : fs::recursive_directory_iterator(cluster.directory())) {
    if (file.path().extension() != ".shard") continue;
    std::string bytes = read_file(file.path());
    bytes[1000] ^= 1;
    write_file(file.path(), bytes);
  }
  CHECK_EQ(summary_of(cluster.dogfs({"fsck", "--deep", "--json"})).at("files_lost"), 1);
  CHECK(eventually([&] { return cluster.dogfs({"status"}).out.contains("DATA_LOST"); }));
  CHECK_EQ(cluster.dogfs({"why", "/f", "--json"}).lines().at(0).at("waits_for"), "disks");
  CHECK_EQ(summary_of(cluster.dogfs({"fsck", "--json"})).at("files_lost"), 1);
  CHECK_EQ(cluster.dogfs({"trash", "1d"}).exit_code, 0);
  CHECK_EQ(cluster.dogfs({"rm", "/f"}).exit_code, 0);
  const Outcome removed = cluster.dogfs({"fsck"});
  CHECK_EQ(removed.exit_code, 7);
  CHECK(removed.out.contains("/.trash/"));
}

TEST_CASE("a small file whose copies are gone is named, until it is removed") {
  const Cluster cluster({"--chunk", "3", "--policy", "rs-2-1"});
  CHECK_EQ(cluster.put("/small", noise(20'000, 3)).exit_code, 0);
  CHECK_EQ(cluster.dogfs({"fsck", "--deep", "--names-only"}).exit_code, 0);
  for (const char* server : {"chunk-1", "chunk-2", "chunk-3"}) {
    cluster.kill(server);
    const fs::path data = fs::path(cluster.directory()) / server / "data";
    fs::remove_all(data / "appends");
    // On a slow machine the pack may have been sealed and converted by now.
    for (const auto& shard : fs::directory_iterator(data / "shards")) fs::remove(shard.path());
  }
  cluster.up();
  CHECK(eventually([&] { return cluster.dogfs({"fsck"}).out.contains("LOST"); }));
  CHECK(eventually([&] { return cluster.dogfs({"status"}).out.contains("/small"); }));
  CHECK_EQ(cluster.dogfs({"rm", "/small"}).exit_code, 0);
  CHECK_EQ(cluster
               .dogfs({"status", "--wait", "healthy", "--timeout",
                       std::to_string(kPatience.count()) + "s"})
               .exit_code,
           0);
}

TEST_CASE("files whose shards are on dead servers are named") {
  const Cluster cluster({"--chunk", "3", "--policy", "rs-2-1"});
  CHECK_EQ(cluster.put("/lost", noise(300'000, 3), {"--no-pack"}).exit_code, 0);
  cluster.wait_for_all_shards();
  cluster.kill("chunk-1");
  cluster.kill("chunk-2");
  const Outcome outcome = cluster.dogfs({"fsck", "/"});
  CAPTURE(outcome.out);
  CHECK_EQ(outcome.exit_code, 6);
  CHECK_NE(
      outcome.out.find("/lost: the block at 0 has 1 of 3 shards, 2 more on unresponsive servers"),
      std::string::npos);
  const Outcome why = cluster.dogfs({"why", "/lost"});
  CHECK_NE(why.out.find("does not answer: cannot connect to "), std::string::npos);
  CHECK(cluster.dogfs({"logs"}).out.contains("cannot connect to chunk-1 ("));
  CHECK_EQ(cluster.dogfs({"why", "/nothing"}).exit_code, 3);
  CHECK(eventually([&] {
    const auto status = cluster.dogfs({"status", "--json"}).lines().at(0);
    return status.at("unreadable_files") == nlohmann::json({"/lost"});
  }));
}

TEST_CASE("files are read without a leader, when old answers will do") {
  const Cluster cluster({"--meta", "3", "--chunk", "3", "--policy", "rs-2-1"});
  const std::string content = noise(300'000, 3);
  CHECK_EQ(cluster.put("/f", content, {"--no-pack"}).exit_code, 0);
  // With a later entry, a follower learns that the put is committed.
  CHECK_EQ(cluster.dogfs({"mkdir", "/later"}).exit_code, 0);
  cluster.wait_for_followers();
  const std::string leader = cluster.leader();
  for (const std::string server : {"meta-1", "meta-2", "meta-3"})
    if (server == leader || (leader == "meta-1" && server == "meta-2") ||
        (leader != "meta-1" && server == "meta-1"))
      cluster.kill(server);
  CHECK_EQ(cluster.dogfs({"stat", "/f"}).exit_code, 6);
  const Outcome got = cluster.dogfs({"get", "--stale", "/f", "-"});
  CHECK_EQ(got.exit_code, 0);
  CHECK((got.out == content));
  CHECK_EQ(cluster.dogfs({"ls", "/", "--stale"}).exit_code, 0);
}

}  // namespace dogfs::test
