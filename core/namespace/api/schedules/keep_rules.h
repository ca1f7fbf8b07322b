#pragma once
// KeepRules: which snapshots or backups of a series stay. "3,24h,30d" keeps the last three, the
// newest of each of the last 24 hours that have any, and likewise of 30 days. The rules count and
// never measure an age, so an outage deletes nothing. Periods are in UTC. Pure.

#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include "core/base/error.h"
#include "core/base/time.h"

namespace dogfs::metadata {

struct KeepRule {
  enum class KeepPeriod : uint8_t { kEach, kHour, kDay, kWeek, kMonth, kYear };
  KeepPeriod period = KeepPeriod::kEach;
  uint32_t count = 0;
};
using KeepRules = std::vector<KeepRule>;  // empty: keep everything

// Parses comma-separated counts, each with an optional unit h, d, w, mo or y. Fails with kInvalid.
Result<KeepRules> parse_keep_rules(std::string_view text);

// The indexes of the dates that no rule keeps, ascending. `taken` is in the order of creation. The
// last date is always kept. A plain count goes by that order alone. A rule with a period counts the
// dates after `trusted` apart, so they displace no confirmed date. They go once newer confirmed
// dates fill the rule.
std::vector<size_t> expired_indexes(const KeepRules& rules, std::span<const WallTime> taken,
                                    WallTime trusted);

}  // namespace dogfs::metadata
