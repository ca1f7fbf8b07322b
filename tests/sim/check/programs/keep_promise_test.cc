// Tests the model of `--keep` against the manual's table.
#include "sim/check/programs/keep_promise.h"

#include <chrono>
#include <cstdint>
#include <map>
#include <set>

#include "tests/doctest.h"

namespace dogfs::sim {
namespace {

int64_t seconds_of_date(std::chrono::year_month_day day, std::chrono::minutes time = {}) {
  return std::chrono::seconds((std::chrono::sys_days(day) + time).time_since_epoch()).count();
}

TEST_CASE("a keep rule keeps the newest snapshot of each of its last periods") {
  using Numbers = std::set<uint64_t>;
  using std::chrono::year;
  const std::map<uint64_t, int64_t> dates{
      {1, seconds_of_date(year(2023) / 12 / 31)},
      {2, seconds_of_date(year(2024) / 1 / 31)},
      {3, seconds_of_date(year(2024) / 2 / 4)},  // a Sunday
      {4, seconds_of_date(year(2024) / 2 / 5)},
      {5, seconds_of_date(year(2024) / 2 / 6, std::chrono::minutes(59))},
      {6, seconds_of_date(year(2024) / 2 / 6, std::chrono::minutes(60))},
      {7, seconds_of_date(year(2024) / 2 / 6, std::chrono::minutes(61))}};
  for (uint64_t unit = 0; unit < 6; ++unit) {
    KeepPromise promise;
    promise.counts.at(unit) = 2;
    CHECK_MESSAGE(promise.kept(dates, dates.at(7)) == Numbers({6 - unit, 7}), promise.text());
  }
  CHECK_EQ(KeepPromise().kept(dates, dates.at(7)).size(), dates.size());

  const KeepPromise several{{2, 0, 0, 0, 2}};
  CHECK_EQ(several.text(), "2,2mo");
  CHECK(several.kept(dates, dates.at(7)) == Numbers({2, 6, 7}));
  // An unconfirmed date fills no month, and the newest snapshot stays all the same.
  CHECK(KeepPromise{{0, 0, 0, 0, 2}}.kept(dates, dates.at(4)) == Numbers({2, 4, 7}));
}

}  // namespace
}  // namespace dogfs::sim
