#include "sim/check/slowdown.h"

#include "tests/doctest.h"

namespace dogfs::sim {
namespace {

TEST_CASE("a slowdown may cost three times the death of the same servers, and no failure") {
  WireRecord dead{.what = "a put", .began = Instant(1s), .ended = Instant(5s)};
  WireRecord slow{.what = "a put", .began = Instant(10s), .ended = Instant(22s)};
  Violations violations;
  check_slowdown(slow, dead, violations);
  CHECK(violations.empty());
  SUBCASE("longer") { slow.ended += 1ms; }
  SUBCASE("refused beside slow servers") { slow.refusal = "no answer"; }
  SUBCASE("refused beside dead servers") { dead.refusal = "no answer"; }
  check_slowdown(slow, dead, violations);
  CHECK(violations.count(Oracle::kService) == 1);
}

}  // namespace
}  // namespace dogfs::sim
