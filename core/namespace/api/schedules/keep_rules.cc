#include "core/namespace/api/schedules/keep_rules.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <chrono>
#include <ranges>
#include <set>

#include "core/namespace/api/path.h"

namespace dogfs::metadata {
namespace {

// The unit suffixes of retention rules, indexed by KeepRule::KeepPeriod.
constexpr std::array<std::string_view, 6> kKeepUnits{"", "h", "d", "w", "mo", "y"};

int64_t number_of_period(KeepRule::KeepPeriod period, WallTime time, size_t index) {
  const int64_t day = time.seconds() / 86'400;
  const std::chrono::year_month_day date{std::chrono::sys_days(std::chrono::days(day))};
  const int64_t year = static_cast<int>(date.year());
  switch (period) {
    case KeepRule::KeepPeriod::kEach: break;
    case KeepRule::KeepPeriod::kHour: return time.seconds() / 3600;
    case KeepRule::KeepPeriod::kDay: return day;
    case KeepRule::KeepPeriod::kWeek: return (day + 3) / 7;  // from Monday; day 0 was a Thursday
    case KeepRule::KeepPeriod::kMonth: return year * 12 + static_cast<unsigned>(date.month());
    case KeepRule::KeepPeriod::kYear: return year;
  }
  return static_cast<int64_t>(index);
}

}  // namespace

Result<KeepRules> parse_keep_rules(std::string_view text) {
  KeepRules rules;
  for (const auto part : std::views::split(text, ',')) {
    const std::string_view word(part);
    KeepRule rule;
    const auto read = std::from_chars(word.begin(), word.end(), rule.count);
    const auto* unit = std::ranges::find(kKeepUnits, std::string_view(read.ptr, word.end()));
    if (rule.count == 0 || unit == kKeepUnits.end())
      return fail(Code::kInvalid,
                  "{} is not a count to keep; give a number from 1 up, alone or with h, d, w, mo "
                  "or y, as in 24h,30d",
                  shown(word));
    rule.period = static_cast<KeepRule::KeepPeriod>(unit - kKeepUnits.begin());
    if (std::ranges::count(rules, rule.period, &KeepRule::period) > 0)
      return fail(Code::kInvalid, "{} has two counts with the same unit; give each unit once",
                  shown(text));
    rules.push_back(rule);
  }
  return rules;
}

std::vector<size_t> expired_indexes(const KeepRules& rules, std::span<const WallTime> taken,
                                    WallTime trusted) {
  std::vector<bool> stays(taken.size(), rules.empty());
  for (const KeepRule& rule : rules) {
    std::set<int64_t> confirmed;
    std::set<int64_t> doubtful;
    for (size_t i = taken.size(); i-- > 0 && confirmed.size() < rule.count;) {
      const bool is_confirmed = rule.period == KeepRule::KeepPeriod::kEach || taken[i] <= trusted;
      std::set<int64_t>& periods = is_confirmed ? confirmed : doubtful;
      // While the trusted time lags, true dates are doubtful too, beside the wrong ones.
      const uint64_t periods_max = uint64_t{rule.count} * (is_confirmed ? 1 : 2);
      if (periods.size() < periods_max &&
          periods.insert(number_of_period(rule.period, taken[i], i)).second)
        stays[i] = true;
    }
  }
  std::vector<size_t> out;
  for (size_t i = 0; i + 1 < taken.size(); ++i)
    if (!stays[i]) out.push_back(i);
  return out;
}

}  // namespace dogfs::metadata
