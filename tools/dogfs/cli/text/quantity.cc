#include "tools/dogfs/cli/text/quantity.h"

#include <array>
#include <charconv>
#include <cmath>
#include <limits>
#include <optional>

namespace dogfs::tool {
namespace {

constexpr std::string_view kByteUnits = "KMGTPE";

struct AgeUnit {
  char letter;
  uint64_t seconds;
  const char* name;
};
constexpr std::array<AgeUnit, 5> kAgeUnits{{{'s', 1, "second"},
                                            {'m', 60, "minute"},
                                            {'h', 3600, "hour"},
                                            {'d', 86400, "day"},
                                            {'w', 604'800, "week"}}};

// Consumes and returns the non-negative number at the start of `text`.
std::optional<double> take_number(std::string_view& text) {
  double value = 0;
  const char* const end = text.data() + text.size();
  const auto read = std::from_chars(text.data(), end, value, std::chars_format::fixed);
  if (read.ec != std::errc() || text.starts_with('-') || !std::isfinite(value)) return std::nullopt;
  text.remove_prefix(static_cast<size_t>(read.ptr - text.data()));
  while (text.starts_with(' ')) text.remove_prefix(1);
  return value;
}

std::optional<uint64_t> whole(double value) {
  if (value >= static_cast<double>(std::numeric_limits<uint64_t>::max())) return std::nullopt;
  return static_cast<uint64_t>(value);
}

// Parses a plain integer exactly; a double would lose digits.
std::optional<uint64_t> plain_number(std::string_view text) {
  uint64_t value = 0;
  const char* const end = text.data() + text.size();
  const auto read = std::from_chars(text.data(), end, value);
  if (read.ec != std::errc() || read.ptr != end) return std::nullopt;
  return value;
}

char to_upper_ascii(char c) { return c >= 'a' && c <= 'z' ? static_cast<char>(c - 'a' + 'A') : c; }

// 0 for "" and "B", 1 for "K", "KB" and "KiB", and so on.
std::optional<size_t> byte_power(std::string_view unit) {
  if (unit.empty()) return 0;
  const size_t power = kByteUnits.find(to_upper_ascii(unit[0]));
  if (power != kByteUnits.npos) unit.remove_prefix(1);
  if (power != kByteUnits.npos && unit.starts_with('i')) unit.remove_prefix(1);
  if (!unit.empty() && to_upper_ascii(unit[0]) == 'B') unit.remove_prefix(1);
  if (!unit.empty()) return std::nullopt;
  return power == kByteUnits.npos ? 0 : power + 1;
}

}  // namespace

Result<uint64_t> parse_bytes(std::string_view text) {
  if (const auto plain = plain_number(text)) return *plain;
  std::string_view unit = text;
  const auto number = take_number(unit);
  const auto power = number ? byte_power(unit) : std::nullopt;
  if (power)
    if (const auto bytes = whole(std::ldexp(*number, static_cast<int>(10 * *power)))) return *bytes;
  return fail(Code::kInvalid, "'{}' is not a size; write one like 1000, 64KiB or 10GiB", text);
}

Result<uint64_t> parse_age(std::string_view text, char unit) {
  std::string_view given = text;
  const auto number = take_number(given);
  if (given.size() == 1) unit = given[0];
  for (const auto& known : kAgeUnits) {
    if (!number || given.size() > 1 || known.letter != unit) continue;
    if (const auto seconds = whole(*number * static_cast<double>(known.seconds))) return *seconds;
  }
  return fail(Code::kInvalid, "'{}' is not a time; write one like 90s, 30m, 12h, 7d or 2w", text);
}

std::string short_bytes(uint64_t bytes) {
  if (bytes < 1024) return fmt::to_string(bytes);
  double value = static_cast<double>(bytes) / 1024;
  size_t unit = 0;
  for (; std::ceil(value) >= 1024 && unit + 1 < kByteUnits.size(); ++unit) value /= 1024;
  const double tenths = std::ceil(value * 10) / 10;
  if (tenths < 10) return fmt::format("{:.1f}{}", tenths, kByteUnits[unit]);
  return fmt::format("{:.0f}{}", std::ceil(value), kByteUnits[unit]);
}

std::string format_age_in_words(uint64_t seconds) {
  const AgeUnit* largest = kAgeUnits.data();
  for (const auto& unit : kAgeUnits)
    if (unit.letter != 'w' && seconds > 0 && seconds % unit.seconds == 0) largest = &unit;
  const uint64_t count = seconds / largest->seconds;
  return fmt::format("{} {}{}", count, largest->name, count == 1 ? "" : "s");
}

FilterBound::Side take_comparison_sign(std::string_view& text) {
  const char sign = text.empty() ? ' ' : text[0];
  if (sign != '+' && sign != '-') return FilterBound::Side::kEqual;
  text.remove_prefix(1);
  return sign == '+' ? FilterBound::Side::kMore : FilterBound::Side::kLess;
}

Result<LogLevel> parse_log_level(std::string_view text) {
  if (text == "debug") return LogLevel::kDebug;
  if (text == "info") return LogLevel::kInfo;
  if (text == "warning") return LogLevel::kWarning;
  if (text == "error") return LogLevel::kError;
  return fail(Code::kInvalid, "'{}' is no level of a log; give debug, info, warning or error",
              text);
}

}  // namespace dogfs::tool
