#pragma once
// Sizes and times as people write and read them: "1.5GiB", "30d". Pure; errors are kInvalid and
// quote what was written.

#include <cstdint>
#include <string>
#include <string_view>

#include "core/base/error.h"
#include "core/env/log.h"

namespace dogfs::tool {

// Parses sizes such as "1000", "10MiB", "10M" or "1.5g". Units are powers of 1024. kInvalid.
Result<uint64_t> parse_bytes(std::string_view text);
// Parses "90s", "30m", "12h", "7d" or "2w" into seconds. `unit` is the default unit. kInvalid.
Result<uint64_t> parse_age(std::string_view text, char unit);

// "debug", "info", "warning" or "error"; kInvalid.
Result<LogLevel> parse_log_level(std::string_view text);

// At most four digits and a unit, rounded up as `ls -h` does: "0", "999", "1.5K", "12M".
std::string short_bytes(uint64_t bytes);
// "12 days", "36 hours": in the largest unit that leaves no remainder.
std::string format_age_in_words(uint64_t seconds);

// A numeric filter: "+10" means more than 10, "-10" less, and "10" exactly 10.
struct FilterBound {
  enum class Side : uint8_t { kMore, kLess, kEqual };
  Side side = Side::kEqual;
  uint64_t value = 0;
  bool holds(uint64_t of) const {
    if (side == Side::kMore) return of > value;
    return side == Side::kLess ? of < value : of == value;
  }
};
// Takes the sign off the text.
FilterBound::Side take_comparison_sign(std::string_view& text);

}  // namespace dogfs::tool
