#include "sim/run/groups/scale_run.h"

#include "tests/doctest.h"

namespace dogfs::sim {
namespace {

TEST_CASE("on modelled processors, twice the metadata servers create nearly twice the files") {
  const auto three = run_at_scale({.servers = 3, .measured = 40ms});
  const auto six = run_at_scale({.servers = 6, .measured = 40ms});
  REQUIRE(three.has_value());
  REQUIRE(six.has_value());
  CHECK_GT(three->busiest_share, 0.75);
  CHECK_LT(three->busiest_share, 1.1);
  CHECK_GT(six->creates, three->creates * 3 / 2);
  CHECK_LT(six->creates, three->creates * 5 / 2);
}

}  // namespace
}  // namespace dogfs::sim
