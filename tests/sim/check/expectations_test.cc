// Tests the oracles of a scenario's counts, at each limit and just beyond it.
#include "sim/check/expectations.h"

#include <optional>
#include <vector>

#include "sim/check/service/progress.h"

#include "tests/sim/check/sole_report.h"

#include "tests/doctest.h"

namespace dogfs::sim {
namespace {

TEST_CASE("an election beyond the scenario's limit is reported with its time") {
  Violations violations;
  check_elections(2, 2, violations);
  check_elections(3, std::nullopt, violations);
  CHECK(violations.empty());
  check_elections(3, 2, violations, {Instant(1s), Instant(2s), Instant(3s)});
  check_sole_report(violations, Oracle::kLiveness, "3 elections were won");
  CHECK(violations.kept().front().when == Instant(3s));
}

TEST_CASE("a run must count and reach each figure of its scenario's situation") {
  const auto judge = [](const sim::Tally& reached) {
    Violations violations;
    check_situation({{"repairs", 2}}, reached, violations);
    return violations;
  };
  CHECK(judge({{"repairs", 2}}).empty());
  check_sole_report(judge({{"repairs", 1}}), Oracle::kSituation, "repairs reached only 1");
  check_sole_report(judge({{"crashes", 2}}), Oracle::kSituation, "repairs was not counted");
}

TEST_CASE("only completed operations count towards a scenario's minimum") {
  const std::vector<Sample> samples{{.end = Sample::End::kDone}, {.end = Sample::End::kRefused}};
  Violations violations;
  check_operations(samples, 1, violations);
  CHECK(violations.empty());
  check_operations(samples, 2, violations);
  check_sole_report(violations, Oracle::kLiveness, "only 1 operations were done");
}

}  // namespace
}  // namespace dogfs::sim
