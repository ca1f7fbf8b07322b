#pragma once
// Checks that a forged history broke exactly the promise that its test is about. A mere count of
// violations would also pass if the forgery tripped another report.

#include <string_view>

#include "sim/check/violation.h"

#include "tests/doctest.h"

namespace dogfs::sim {

// There must be one violation. It must be of `oracle`, and its text must contain `words`.
inline void check_sole_report(const Violations& violations, Oracle oracle, std::string_view words) {
  INFO("expected: ", words);
  REQUIRE_EQ(violations.kept().size(), 1);
  const Violation& found = violations.kept().front();
  INFO("reported: ", describe(found));
  CHECK(found.oracle == oracle);
  CHECK(found.text.contains(words));
}

}  // namespace dogfs::sim
