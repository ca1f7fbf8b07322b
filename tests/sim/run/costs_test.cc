#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/namespace/api/cluster_version.h"
#include "sim/check/service/row_budget_watch.h"
#include "sim/run/runner/costs/cost_run.h"
#include "sim/run/runner/costs/everyday_work.h"
#include "sim/run/runner/costs/mount_work.h"
#include "sim/run/runner/costs/request_run.h"
#include "sim/run/runner/drills/backlog_drill.h"
#include "sim/run/runner/drills/drill.h"

#include "tests/sanitizer.h"

#include "tests/doctest.h"

namespace dogfs::sim {
namespace {

CountedCosts costs_on(const CostShape& shape) {
  auto counted = count_costs(shape);
  REQUIRE_MESSAGE(counted.has_value(), counted.error().message);
  return *std::move(counted);
}

// Describes, for each operation, its error or its costs that exceed their limits.
std::map<std::string, std::string> cost_breaches(const CountedCosts& counted, uint32_t groups,
                                                 size_t column) {
  std::map<std::string, std::string> breaches;
  for (const CostRow& row : cost_ceilings()) {
    if (row.groups != groups) continue;
    const Result<Costs>& costs = counted.at(row.operation);
    if (!costs) {
      breaches[row.operation] = costs.error().message;
      continue;
    }
    for (const std::string& excess : counts_above_ceilings(*costs, row.costs[column]))
      breaches[row.operation] += excess + "; ";
  }
  return breaches;
}

TEST_CASE("each everyday operation has one row of ceilings for 1, 4 and 16 groups") {
  std::multiset<std::pair<std::string, uint32_t>> wanted, found;
  for (const auto operations :
       {everyday_operations(), mount_operations(), cached_mount_operations()})
    for (const EverydayOperation& operation : operations)
      for (const uint32_t groups : {1, 4, 16}) wanted.emplace(operation.name, groups);
  for (const CostRow& row : cost_ceilings()) found.emplace(row.operation, row.groups);
  CHECK((found == wanted));
}

TEST_CASE("a line of costs is read as it was written, and a short line is refused") {
  const CostRow row{"put", 4, {{{1, 2.5, 1.1, 0, 90}, {1, 123456789.5, 0.1, 0, 150'000}}}};
  const auto table = parse_cost_table("# a comment\n\n" + cost_line(row) + "\n");
  REQUIRE(table.has_value());
  REQUIRE_EQ(table->size(), 1);
  CHECK((table->front().costs == row.costs));
  CHECK_FALSE(parse_cost_table("put 4 | 1 2 3 4 5 | 1 2 3 4").has_value());
}

TEST_CASE("no everyday operation costs more than its ceiling" * doctest::skip(kSanitized)) {
  for (const uint32_t groups : {1, 4, 16})
    for (size_t column = 0; column < kDataScales.size(); ++column) {
      const CountedCosts counted = costs_on({.groups = groups, .scale = kDataScales[column]});
      for (const auto& [operation, breach] : cost_breaches(counted, groups, column))
        FAIL_CHECK(fmt::format("{} on {} groups, with {} times the small data: {}", operation,
                               groups, kDataScales[column], breach));
    }
}

TEST_CASE("no request does more work than its ceiling" * doctest::skip(kSanitized)) {
  const auto counted = count_request_work();
  REQUIRE_MESSAGE(counted.has_value(), counted.error().message);
  const std::vector<RequestRow> ceilings = request_ceilings();
  REQUIRE_EQ(counted->size(), ceilings.size());
  for (size_t i = 0; i < ceilings.size(); ++i) {
    const RequestRow& row = (*counted)[i];
    REQUIRE_EQ(row.request + ' ' + row.part, ceilings[i].request + ' ' + ceilings[i].part);
    for (const std::string& excess : counts_above_ceilings(row.work, ceilings[i].work, kWorkNames))
      FAIL_CHECK(fmt::format("{} in the part {}: {}", row.request, row.part, excess));
    // Every count must be positive, since a broken counter would stay below any limit.
    if (row.request == "get-4k" && row.part == "client")
      for (const double count : row.work) CHECK_GT(count, 0);
  }
}

TEST_CASE("background work keeps its ceilings at N and 10 N" * doctest::skip(kSanitized)) {
  for (const uint64_t blocks : kBackgroundBlocks) {
    const BackgroundCosts costs = count_background_costs(blocks);
    for (const Violation& violation : costs.violations) FAIL_CHECK(describe(violation));
    REQUIRE_EQ(costs.phases.size(), 9);
    CHECK_GT(costs.phases.back().rows, blocks);  // shows that rows are really counted
  }
}

TEST_CASE("a restarted leader makes no needless pass over its blocks" * doctest::skip(kSanitized)) {
  for (const uint64_t seed : {801034U, 801663U}) {
    const RunResult result = run_backlog_drill(seed, {});
    for (const Violation& violation : result.violations) FAIL_CHECK(describe(violation));
  }
}

TEST_CASE("a long turn is a violation, and a long log entry is not") {
  RowBudgetWatch turns;
  metadata::RowCounts& counts = *turns.counter(10);
  Violations violations;
  counts = {.all = 1040, .applying = 1000};
  turns.event_ended({});
  turns.find_violations(violations);
  CHECK(violations.empty());
  counts.all += 41;
  turns.event_ended({});
  turns.find_violations(violations);
  CHECK_EQ(violations.count(Oracle::kBackground), 1);
}

TEST_CASE("the costs of cluster version 12 exceed the ceilings, and repeat exactly" *
          doctest::skip(kSanitized)) {
  const CostShape old{.groups = 4, .version = metadata::kGroupsVersion};
  const CountedCosts counted = costs_on(old);
  auto breaches = cost_breaches(counted, old.groups, 0);
  for (const char* operation :
       {"flat-page", "page-of-folders", "du", "versioned-put", "quota-put", "delete-to-trash"}) {
    CAPTURE(std::string(operation));
    CHECK(breaches[operation].contains("entries"));
    CHECK(breaches[operation].contains("transactions"));
  }
  // Every count must be positive, since a broken counter would stay below any limit.
  for (const double cost : counted.at("flat-page").value()) CHECK_GT(cost, 0);

  for (const auto& [operation, costs] : costs_on(old))
    CHECK((costs.value_or(Costs{}) == counted.at(operation).value_or(Costs{})));
}

}  // namespace
}  // namespace dogfs::sim
