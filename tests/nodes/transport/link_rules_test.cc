#include "nodes/transport/links/link_rules.h"

#include <array>

#include "nodes/transport/links/pace.h"
#include "nodes/transport/links/reached_rates.h"

#include "tests/doctest.h"

namespace dogfs::nodes::testing {
namespace {

TEST_CASE("a detour is quicker only if the link has room, and the straggler has far to go") {
  const Detour detour{.bytes = 8'000'000, .reached_rate = 800'000, .delay = 3s};
  CHECK(is_detour_quicker({2'000'000, 12'500, 12'500}, detour));
  CHECK_FALSE(is_detour_quicker({2'000'000, 12'500, 400'000}, detour));
  CHECK_FALSE(is_detour_quicker({150'000, 12'500, 12'500}, detour));
  CHECK_FALSE(is_detour_quicker({2'000'000, 12'500, 12'500}, {.bytes = 1, .reached_rate = 0}));
}

TEST_CASE("a pace is steady after two periods, but not in a stall or in the recovery from it") {
  Pace pace(Instant(0s), {});
  pace.update(Instant(1s), {1000, 1000}, 1s);
  pace.update(Instant(3s), {1000, 1000}, 1s);
  CHECK_FALSE(pace.steady(1).has_value());
  pace.update(Instant(4s), {1300, 1300}, 1s);
  pace.update(Instant(5s), {9300, 9300}, 1s);
  CHECK_FALSE(pace.steady(1).has_value());
  pace.update(Instant(6s), {17'300, 59'300}, 1s);
  const Straggler straggler = pace.steady(1).value_or(Straggler());
  CHECK_EQ((straggler.rate + 500) / 1000, 8);
  CHECK_EQ((straggler.link_rate + 500) / 1000, 50);
}

TEST_CASE("a pace tells when its transfer slowed down, but not when others ended") {
  Pace pace(Instant(0s), {});
  pace.update(Instant(1s), {10'000, 90'000}, 1s);
  pace.update(Instant(2s), {19'000, 99'000}, 1s);
  CHECK(pace.slowed_down() == Instant::min());
  pace.update(Instant(3s), {20'000, 100'000}, 1s);
  pace.update(Instant(4s), {21'000, 101'000}, 1s);
  CHECK(pace.slowed_down() == Instant(3s));
}

TEST_CASE("a transfer that stalls does not hide that the link has emptied") {
  Pace pace(Instant(0s), {});
  pace.update(Instant(1s), {1000, 900'000}, 1s);
  pace.update(Instant(2s), {2000, 950'000}, 1s);
  CHECK_GT(pace.steady(1).value_or(Straggler()).link_rate, 800'000);
  pace.update(Instant(3s), {2000, 950'000}, 1s);
  const Straggler straggler = pace.steady(1).value_or(Straggler());
  CHECK_EQ((straggler.link_rate + 500) / 1000, 50);
  CHECK_EQ((straggler.rate + 500) / 1000, 1);
}

TEST_CASE("a reached rate ends when it is old, or when the link has narrowed") {
  ReachedRates rates;
  rates.note(NodeId(1), {}, {Instant(1s), Instant(2s), 1'000'000});
  std::array servers{ReachedRates::Server{.node = NodeId(1)}};
  CHECK_GT(rates.among(servers, Instant(2s)).reached_rate, 990'000);
  CHECK_EQ(rates.among(servers, Instant(3s)).reached_rate, 0);
  servers[0].connection_rate = 10'000;
  CHECK_EQ(rates.among(servers, Instant(2s)).reached_rate, 20'000);
}

TEST_CASE("a full link is probed once a minute, and again when its rate falls") {
  ReachedRates rates;
  CHECK(rates.take_probe_turn(100'000, Instant(0s)));
  CHECK_FALSE(rates.take_probe_turn(90'000, Instant(59s)));
  CHECK(rates.take_probe_turn(90'000, Instant(60s)));
  CHECK(rates.take_probe_turn(10'000, Instant(61s)));
}

}  // namespace
}  // namespace dogfs::nodes::testing
