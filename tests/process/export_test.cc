// The namespace of a real cluster as text, and back.

#include <csignal>
#include <filesystem>
#include <fstream>

#include <nlohmann/json.hpp>

#include "tests/process/cluster.h"
#include "tests/process/waiting.h"

#include "tests/doctest.h"

namespace dogfs::test {
namespace {

namespace fs = std::filesystem;

// What an operator does who founds the metadata servers anew.
void found_anew(const Cluster& cluster) {
  fs::remove_all(fs::path(cluster.directory()) / "founded");
  for (const char* name : {"meta-1", "meta-2", "meta-3"})
    fs::remove_all(fs::path(cluster.directory()) / name / "data");
  for (const char* name : {"meta-1", "meta-2", "meta-3"})
    CHECK_EQ(cluster.control({"start", name}).exit_code, 0);
  REQUIRE(eventually([&] { return cluster.dogfs({"ls", "/"}).exit_code == 0; }));
}

TEST_CASE("the inline size is lowered and raised, and larger inline files survive an export") {
  const Cluster cluster({"--chunk", "3", "--policy", "rs-2-1"});
  const auto size = [&] {
    return cluster.dogfs({"admin", "inline", "--json"}).lines().at(0).at("inline_bytes");
  };
  const auto blocks = [&](const std::string& path) {
    return cluster.dogfs({"stat", path, "--json"}).lines().at(0).at("blocks");
  };
  CHECK_EQ(size(), 4096);
  for (const char* wrong : {"65537", "4GiB", "much"})
    CHECK_EQ(cluster.dogfs({"admin", "inline", wrong}).exit_code, 2);
  const std::string bytes = noise(10'000, 1);
  REQUIRE_EQ(cluster.dogfs({"admin", "inline", "16KiB"}).exit_code, 0);
  CHECK_EQ(cluster.put("/before", bytes).exit_code, 0);
  REQUIRE_EQ(cluster.dogfs({"admin", "inline", "100"}).exit_code, 0);
  CHECK_EQ(cluster.put("/after", bytes).exit_code, 0);
  CHECK_EQ(blocks("/before"), 0);
  CHECK_EQ(blocks("/after"), 1);

  const std::string text = cluster.scratch() / "namespace.jsonl";
  REQUIRE_EQ(cluster.dogfs({"admin", "export", text}).exit_code, 0);
  for (const char* name : {"meta-1", "meta-2", "meta-3"}) cluster.kill(name);
  found_anew(cluster);
  REQUIRE_EQ(cluster.dogfs({"admin", "import", text}).exit_code, 0);
  CHECK_EQ(size(), 100);
  CHECK((cluster.get("/before") == bytes));
}

TEST_CASE("files survive the loss of every metadata disk by an export") {
  const Cluster cluster({"--chunk", "3", "--policy", "rs-2-1"});
  const std::string large = noise(3'000'000, 1);
  CHECK_EQ(cluster.put("/large", large).exit_code, 0);
  CHECK_EQ(cluster.dogfs({"mkdir", "-p", "/a/b"}).exit_code, 0);
  CHECK_EQ(cluster
               .dogfs({"admin", "policy", "/a", "--block", "2MiB", "--cell", "64KiB", "--content",
                       "dedup"})
               .exit_code,
           0);
  CHECK_EQ(cluster.put("/a/b/own", large, {"--block", "1MiB", "--cell", "16KiB"}).exit_code, 0);
  const auto layouts = [&] {
    return cluster.dogfs({"stat", "/a/b/own"}).out + cluster.dogfs({"stat", "/a/b"}).out;
  };
  const std::string before = layouts();
  CHECK_EQ(cluster.put("/a/b/small", std::string("bytes \xff\0 of any kind", 21)).exit_code, 0);
  const std::string text = cluster.scratch() / "namespace.jsonl";
  REQUIRE_EQ(cluster.dogfs({"admin", "export", text}).exit_code, 0);
  CHECK_EQ(cluster.dogfs({"admin", "import", text}).exit_code, 4);  // it holds files
  CHECK((cluster.get("/large") == large));

  for (const char* name : {"meta-1", "meta-2", "meta-3"}) cluster.kill(name);
  found_anew(cluster);
  const std::string cut = cluster.scratch() / "cut.jsonl";
  std::ofstream(cut) << "{\"kind\": \"file\"}\n";
  CHECK_EQ(cluster.dogfs({"admin", "import", cut}).exit_code, 2);
  // Damage that shows only when the import has begun: it is refused, and can be done again.
  const std::string whole = read_file(text);
  const size_t rows = whole.rfind("\"rows\":");
  REQUIRE(rows != std::string::npos);
  for (const std::string& damaged :
       {whole.substr(0, rows) + "\"rows\":\"x\"}\n", whole.substr(0, rows - 20) + "\n"}) {
    std::ofstream(cut) << damaged;
    CHECK_EQ(cluster.dogfs({"admin", "import", cut}).exit_code, 2);
  }
  const Outcome imported = cluster.dogfs({"admin", "import", text});
  INFO(imported.err);
  REQUIRE_EQ(imported.exit_code, 0);
  cluster.up();
  CHECK((cluster.get("/large") == large));
  CHECK((cluster.get("/a/b/own") == large));
  CHECK_EQ(layouts(), before);
  const Outcome again =
      cluster.put("/a/b/again", large, {"--block", "1MiB", "--cell", "16KiB", "--json"});
  REQUIRE_EQ(again.exit_code, 0);
  CHECK_EQ(again.lines().at(0).at("deduplicated_bytes"), large.size());
  CHECK((cluster.get("/a/b/small") == std::string("bytes \xff\0 of any kind", 21)));
  CHECK_EQ(cluster.put("/after", noise(100'000, 2)).exit_code, 0);
  CHECK((cluster.get("/after") == noise(100'000, 2)));
}

TEST_CASE("an export is good after every shard has moved to a server that it does not know") {
  const Cluster cluster({"--chunk", "3", "--policy", "rs-2-1"});
  const std::string bytes = noise(3'000'000, 1);
  CHECK_EQ(cluster.put("/file", bytes).exit_code, 0);
  const Arguments healthy{"status", "--wait", "healthy", "--timeout",
                          std::to_string(kPatience.count()) + "s"};
  REQUIRE_EQ(cluster.dogfs(healthy).exit_code, 0);
  const std::string text = cluster.scratch() / "namespace.jsonl";
  REQUIRE_EQ(cluster.dogfs({"admin", "export", text}).exit_code, 0);
  for (const char* name : {"chunk-1", "chunk-2", "chunk-3"}) {
    cluster.kill(name);
    fs::remove_all(fs::path(cluster.directory()) / name / "data");
    REQUIRE_EQ(cluster.control({"start", name, "--replace-lost"}).exit_code, 0);
    REQUIRE_EQ(cluster.dogfs(healthy).exit_code, 0);
  }
  for (const char* name : {"meta-1", "meta-2", "meta-3"}) cluster.kill(name);
  found_anew(cluster);
  REQUIRE_EQ(cluster.dogfs({"admin", "import", text}).exit_code, 0);
  Outcome said;
  const auto ask = [&](const Arguments& words) {
    return (said = cluster.dogfs(words)).lines().at(0);
  };
  const bool adopted =
      eventually([&] { return ask({"status", "--json"}).dump().contains("SERVER_DEAD"); }) &&
      eventually([&] { return ask({"why", "/file", "--json"}).at("there") == 3; }) &&
      eventually([&] { return ask({"status", "--json"}).at("blocks_to_repair") == 0; });
  CHECK_MESSAGE(adopted, said.out);
  CHECK((cluster.get("/file") == bytes));
}

TEST_CASE("an export is good after the open pack of its small files was converted") {
  const Cluster cluster({"--chunk", "4", "--policy", "rs-2-1"});
  const std::string bytes = noise(20'000, 1);
  REQUIRE_EQ(cluster.put("/small", bytes).exit_code, 0);
  const std::string text = cluster.scratch() / "namespace.jsonl";
  REQUIRE_EQ(cluster.dogfs({"admin", "export", text}).exit_code, 0);
  const auto block = [&] { return cluster.dogfs({"why", "/small", "--json"}).lines().at(0); };
  REQUIRE_EQ(block().at("waits_for"), "appends");
  const std::string holder = block().at("shards").at(1).at("server");
  cluster.kill(holder);  // which has the pack sealed
  REQUIRE(eventually([&] { return block().at("waits_for") == "nothing"; }));
  const std::string lost_too = block().at("shards").at(0).at("server");

  REQUIRE_EQ(cluster.control({"down"}).exit_code, 0);
  found_anew(cluster);
  REQUIRE_EQ(cluster.dogfs({"admin", "import", text}).exit_code, 0);
  for (const char* name : {"chunk-1", "chunk-2", "chunk-3", "chunk-4"}) {
    if (name == lost_too) continue;
    // As the old cluster would have done ten minutes after the conversion.
    const fs::path logs = fs::path(cluster.directory()) / name / "data/appends";
    fs::remove_all(logs);
    REQUIRE_EQ(cluster.control({"start", name}).exit_code, 0);
  }
  CHECK(eventually([&] { return block().at("waits_for") == "nothing"; }));
  CHECK((cluster.get("/small") == bytes));
}

TEST_CASE("a server that is given the lost cluster's id takes its chunk servers over") {
  const Cluster cluster({"--meta", "1", "--chunk", "3", "--policy", "rs-2-1"});
  const std::string bytes = noise(1'000'000, 1);
  CHECK_EQ(cluster.put("/file", bytes).exit_code, 0);
  const std::string text = cluster.scratch() / "namespace.jsonl";
  REQUIRE_EQ(cluster.dogfs({"admin", "export", text}).exit_code, 0);
  const auto shape =
      nlohmann::json::parse(read_file(fs::path(cluster.directory()) / "cluster.json"));
  const std::string address = shape.at("nodes").at(0).at("address");
  cluster.kill("meta-1");

  const auto found = [&](const std::string& id, const std::string& data) {
    return Arguments{"meta",     "--bootstrap", "--id",   "1",  "--cluster-id", id,
                     "--listen", address,       "--data", data, "--policy",     "rs-2-1"};
  };
  const std::string data = cluster.scratch() / "meta";
  Running server(cluster.scratch(), found(shape.at("cluster"), data));
  const auto ask = [&](const Arguments& arguments) {
    RunOptions options;
    options.environment = "DOGFS_CLUSTER=" + address;
    return run(cluster.scratch(), arguments, options);
  };
  REQUIRE(eventually([&] { return ask({"ls", "/"}).exit_code == 0; }));
  const Outcome imported = ask({"admin", "import", text});
  CAPTURE(imported.err);
  REQUIRE_EQ(imported.exit_code, 0);
  const std::string read = cluster.scratch() / "read";
  CHECK_EQ(ask({"get", "/file", read}).exit_code, 0);
  CHECK((read_file(read) == bytes));
  server.signal(SIGTERM);
  CHECK_EQ(server.wait().exit_code, 0);
  // Started again under another id it would be a stranger to everybody.
  const Outcome other = run(cluster.scratch(), found("1", data));
  CHECK_EQ(other.exit_code, 4);
  CHECK(other.err.find("belongs to cluster") != std::string::npos);
}

}  // namespace
}  // namespace dogfs::test
