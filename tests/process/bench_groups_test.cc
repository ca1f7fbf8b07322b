// `dogfs bench groups` at tiny sizes: each comparison runs to its end, and leaves nothing behind.
// No timing is checked.

#include <filesystem>
#include <map>
#include <string>
#include <vector>

#include <nlohmann/json.hpp>

#include "tests/process/program.h"

#include "tests/doctest.h"

namespace dogfs::test {
namespace {

std::vector<nlohmann::json> compare_groups(Arguments arguments) {
  const TemporaryDirectory scratch;
  const std::string place = (scratch.path() / "bench").string();
  arguments.insert(arguments.begin(), {"bench", "groups", "--dir", place, "--json"});
  const Outcome bench = run(scratch, arguments);
  INFO(bench.out, bench.err);
  REQUIRE_EQ(bench.exit_code, 0);
  CHECK_FALSE(std::filesystem::exists(place));
  return bench.lines();
}

TEST_CASE("the table of costs has every row, and counts transactions") {
  std::map<std::string, nlohmann::json> rows;
  for (const auto& line :
       compare_groups({"--groups", "2", "--files", "10", "--seconds", "0.05", "--rounds", "1"})) {
    CHECK_GT(line.value("operations", 0), 0);
    rows[line.value("row", "")] = line;
  }
  CHECK_EQ(rows.size(), 20u);
  CHECK_GT(rows.at("idle").value("cpu_us_per_op", 0.0), 0);
  CHECK_GE(rows.at("create-bucket").value("transactions_per_op", 0.0), 1);
}

TEST_CASE("a listing on several groups is compared with that on one group") {
  const auto lines =
      compare_groups({"--parts", "listing", "--groups", "2,1", "--keys", "1500", "--rounds", "1"});
  REQUIRE_EQ(lines.size(), 2u);
  CHECK_EQ(lines[1].value("groups", 0), 2);
  CHECK_GT(lines[1].value("ratio", 0.0), 0);
}

TEST_CASE("requests to sound groups are measured beside requests to a lost group") {
  const auto lines = compare_groups({"--parts", "loss", "--seconds", "0.5"});
  REQUIRE_EQ(lines.size(), 1u);
  CHECK_GT(lines[0].value("refused_for_lost_group", 0), 0);
  CHECK_GT(lines[0].value("ratio", 0.0), 0);
}

TEST_CASE("the creates of many servers are compared with those of three") {
  const auto lines = compare_groups({"--parts", "scale", "--servers", "6", "--seconds", "0.1"});
  REQUIRE_FALSE(lines.empty());
  CHECK_EQ(lines.front().value("servers", 0), 6);
  CHECK_GT(lines.front().value("entries_per_sync", 0.0), 0);
  CHECK_GT(lines.back().value("ratio", 0.0), 0);
}

}  // namespace
}  // namespace dogfs::test
