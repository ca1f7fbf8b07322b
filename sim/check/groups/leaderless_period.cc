#include "sim/check/groups/leaderless_period.h"

#include <algorithm>

namespace dogfs::sim {

void check_leaderless(const std::vector<Disturbance>& disturbances,
                      const std::vector<LeaderlessPeriod>& times, Duration elected_within,
                      Violations& violations) {
  Disturbance last;
  const auto judge_until = [&](Instant end) {
    for (const LeaderlessPeriod& time : times) {
      const Instant from = std::max(time.from, last.when), until = std::min(time.until, end);
      if (last.well && until - from > elected_within)
        violations.add({.oracle = Oracle::kLiveness,
                        .when = from + elected_within,
                        .limit = limit_text(elected_within)},
                       "a majority of group {} was well, and had no leader for {} ms", time.group,
                       to_ms(until - from));
    }
  };
  for (const Disturbance& disturbance : disturbances) {
    if (disturbance.by_hand && disturbance.well == last.well) continue;
    judge_until(disturbance.when);
    last = disturbance;
  }
  judge_until(kNever);
}

}  // namespace dogfs::sim
