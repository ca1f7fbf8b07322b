#include "core/http/date.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <chrono>

#include <fmt/format.h>

namespace dogfs::http {
namespace {

using std::chrono::days;
using std::chrono::seconds;
using std::chrono::sys_days;
using std::chrono::sys_seconds;

constexpr std::array<std::string_view, 12> kMonths = {"Jan", "Feb", "Mar", "Apr", "May", "Jun",
                                                      "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"};
constexpr std::array<std::string_view, 7> kDays = {"Sun", "Mon", "Tue", "Wed", "Thu", "Fri", "Sat"};

struct CalendarTime {
  int year = 0;
  unsigned month = 0;  // 1 is January
  unsigned day = 0;
  int hour = 0;
  int minute = 0;
  int second = 0;
};

CalendarTime time_of(int64_t since_epoch) {
  const sys_seconds at{seconds(since_epoch)};
  const auto day = std::chrono::floor<days>(at);
  const std::chrono::year_month_day date{day};
  const std::chrono::hh_mm_ss clock{at - day};
  return {.year = static_cast<int>(date.year()),
          .month = static_cast<unsigned>(date.month()),
          .day = static_cast<unsigned>(date.day()),
          .hour = static_cast<int>(clock.hours().count()),
          .minute = static_cast<int>(clock.minutes().count()),
          .second = static_cast<int>(clock.seconds().count())};
}

std::optional<int64_t> seconds_of(const CalendarTime& time) {
  const std::chrono::year_month_day date{
      std::chrono::year(time.year), std::chrono::month(time.month), std::chrono::day(time.day)};
  // Second 60 is valid: it is a leap second.
  if (!date.ok() || time.hour > 23 || time.minute > 59 || time.second > 60) return std::nullopt;
  const auto day = sys_days(date).time_since_epoch();
  return seconds(day).count() + int64_t{time.hour} * 3600 + int64_t{time.minute} * 60 + time.second;
}

// Parses text by a pattern: 'Y', 'M', 'D', 'h', 'm' and 's' match a digit, the rest is literal.
std::optional<CalendarTime> parse_by_pattern(std::string_view text, std::string_view pattern) {
  if (text.size() != pattern.size()) return std::nullopt;
  CalendarTime out;
  for (size_t i = 0; i < text.size(); ++i) {
    const int digit = text[i] - '0';
    const auto take = [&](auto& into) {
      using T = std::remove_reference_t<decltype(into)>;
      into = static_cast<T>(into * 10 + static_cast<T>(digit));
      return digit >= 0 && digit <= 9;
    };
    const auto fits = [&] {
      switch (pattern[i]) {
        case 'Y': return take(out.year);
        case 'M': return take(out.month);
        case 'D': return take(out.day);
        case 'h': return take(out.hour);
        case 'm': return take(out.minute);
        case 's': return take(out.second);
        default: return text[i] == pattern[i];
      }
    };
    if (!fits()) return std::nullopt;
  }
  return out;
}

}  // namespace

std::string http_date(int64_t since_epoch) {
  const CalendarTime t = time_of(since_epoch);
  const std::chrono::weekday day{std::chrono::floor<days>(sys_seconds(seconds(since_epoch)))};
  return fmt::format("{}, {:02} {} {:04} {:02}:{:02}:{:02} GMT", kDays[day.c_encoding()], t.day,
                     kMonths[t.month - 1], t.year, t.hour, t.minute, t.second);
}

std::optional<int64_t> parse_http_date(std::string_view text) {
  // Accept a numeric zone as in RFC 5322, because botocore and s3cmd sign such dates.
  std::string in_gmt;
  if (text.ends_with(" +0000") || text.ends_with(" -0000")) {
    in_gmt = std::string(text.substr(0, text.rfind(' '))) + " GMT";
    text = in_gmt;
  }
  // The format is "Sun, 06 Nov 1994 08:49:37 GMT". The weekday is ignored.
  constexpr size_t kMonthAt = 8;
  if (text.size() != 29 || text.substr(3, 2) != ", " || !text.ends_with(" GMT"))
    return std::nullopt;
  unsigned month = 1;
  while (month <= kMonths.size() && kMonths[month - 1] != text.substr(kMonthAt, 3)) ++month;
  if (month > kMonths.size()) return std::nullopt;
  const std::string digits = fmt::format("{}{}", text.substr(5, 2), text.substr(12, 13));
  auto time = parse_by_pattern(digits, "DDYYYY hh:mm:ss");
  if (!time) return std::nullopt;
  time->month = month;
  return seconds_of(*time);
}

std::string iso_date(int64_t since_epoch, int milliseconds) {
  const CalendarTime t = time_of(since_epoch);
  return fmt::format("{:04}-{:02}-{:02}T{:02}:{:02}:{:02}.{:03}Z", t.year, t.month, t.day, t.hour,
                     t.minute, t.second, milliseconds);
}

std::optional<int64_t> parse_iso_date(std::string_view text) {
  constexpr std::string_view kPattern = "YYYY-MM-DDThh:mm:ss";
  if (!text.ends_with('Z')) return std::nullopt;
  std::string_view fraction = text.substr(0, text.size() - 1);
  fraction.remove_prefix(std::min(kPattern.size(), fraction.size()));
  if (!fraction.empty() &&
      (fraction[0] != '.' || fraction.find_first_not_of("0123456789", 1) != fraction.npos))
    return std::nullopt;
  const auto time = parse_by_pattern(text.substr(0, kPattern.size()), kPattern);
  return time ? seconds_of(*time) : std::nullopt;
}

std::string compact_date(int64_t since_epoch) {
  const CalendarTime t = time_of(since_epoch);
  return fmt::format("{:04}{:02}{:02}T{:02}{:02}{:02}Z", t.year, t.month, t.day, t.hour, t.minute,
                     t.second);
}

std::optional<int64_t> parse_compact_date(std::string_view text) {
  const auto time = parse_by_pattern(text, "YYYYMMDDThhmmssZ");
  return time ? seconds_of(*time) : std::nullopt;
}

}  // namespace dogfs::http
