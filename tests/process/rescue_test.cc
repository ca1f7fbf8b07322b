// Tests `dogfs admin rescue`, which recovers files' bytes after all metadata are lost.

#include <filesystem>
#include <map>
#include <string>

#include <nlohmann/json.hpp>

#include "tests/process/cluster.h"

#include "tests/doctest.h"

namespace dogfs::test {
namespace {

namespace fs = std::filesystem;

// Returns the contents of a directory's files, by name.
std::map<std::string, std::string> contents_of(const fs::path& directory) {
  std::map<std::string, std::string> contents;
  for (const auto& entry : fs::directory_iterator(directory))
    contents[entry.path().filename()] = read_file(entry.path());
  return contents;
}

bool has(const std::map<std::string, std::string>& contents, const std::string& bytes) {
  for (const auto& [name, content] : contents)
    if (content == bytes && !name.ends_with(".incomplete")) return true;
  return false;
}

}  // namespace

TEST_CASE("files come back from the directories of chunk servers, without any metadata") {
  const Cluster cluster({"--meta", "1", "--chunk", "4", "--policy", "rs-2-1"});
  const std::string large = noise(3 * kMiB + 7, 1);
  const std::string small = noise(50'000, 2);
  CHECK_EQ(cluster.put("/large", large, {"--no-pack"}).exit_code, 0);
  CHECK_EQ(cluster.put("/small", small, {"--no-pack"}).exit_code, 0);
  cluster.kill_all();
  fs::remove_all(fs::path(cluster.directory()) / "meta-1");
  fs::remove_all(fs::path(cluster.directory()) / "chunk-2");

  const std::string into = cluster.scratch() / "rescued";
  const Outcome rescued =
      cluster.dogfs({"admin", "rescue", cluster.directory(), "--into", into, "--json"});
  CAPTURE(rescued.out);
  CHECK_EQ(rescued.exit_code, 0);
  CHECK_EQ(rescued.lines().back().at("files"), 2);
  const auto files = contents_of(into + "/files");
  CHECK(has(files, large));
  CHECK(has(files, small));
  CHECK_EQ(cluster.dogfs({"admin", "rescue", cluster.directory(), "--into", into}).exit_code, 4);

  fs::remove_all(fs::path(cluster.directory()) / "chunk-1");
  fs::remove_all(fs::path(cluster.directory()) / "chunk-3");
  const Outcome lost =
      cluster.dogfs({"admin", "rescue", cluster.directory(), "--into", cluster.scratch() / "less"});
  CHECK_EQ(lost.exit_code, 7);
  CHECK_NE(lost.out.find("1 of the 2 needed shards is there"), std::string::npos);
}

TEST_CASE("pieces of a joined file are called pieces, and their names sort in their order") {
  const Cluster cluster({"--meta", "1", "--chunk", "3", "--policy", "rs-2-1"});
  const std::string bytes = noise(12 * kMiB, 3);
  write_file(cluster.scratch() / "film", bytes);
  REQUIRE_EQ(
      cluster.dogfs({"put", cluster.scratch() / "film", "/film", "--continue", "--piece", "4MiB"})
          .exit_code,
      0);
  cluster.kill_all();

  const std::string into = cluster.scratch() / "rescued";
  const Outcome rescued = cluster.dogfs({"admin", "rescue", cluster.directory(), "--into", into});
  CAPTURE(rescued.out);
  CHECK_EQ(rescued.exit_code, 0);
  CHECK(rescued.out.contains("3 files or pieces in"));
  for (const char* cause : {"put --continue", "multipart upload", "concat"}) {
    CHECK(rescued.out.contains(cause));
    CHECK(read_file(into + "/README.txt").contains(cause));
  }
  std::string joined;
  for (const auto& [name, piece] : contents_of(into + "/files")) joined += piece;
  CHECK((joined == bytes));
  const Outcome lines =
      cluster.dogfs({"admin", "rescue", cluster.directory(), "--into", into + "2", "--json"});
  CHECK(lines.lines().back().at("note").get<std::string>().contains("piece"));
}

TEST_CASE("what holds no data directory is refused") {
  const TemporaryDirectory scratch;
  const Outcome none = run(scratch, {"admin", "rescue", scratch / "", "--into", scratch / "into"});
  CHECK_EQ(none.exit_code, 2);
  CHECK_NE(none.err.find("no data directory"), std::string::npos);
}

}  // namespace dogfs::test
