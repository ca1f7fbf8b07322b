#include "tools/sim/planning/amounts.h"

#include <charconv>
#include <cmath>

namespace dogfs::tool {
namespace {

constexpr std::string_view kPrefixes = "KMGTP";

// Splits text into its leading number, or 0 if there is none, and the unit.
std::pair<double, std::string_view> split_number(std::string_view text) {
  double number = 0;
  const auto [end, error] =
      std::from_chars(text.begin(), text.end(), number, std::chars_format::fixed);
  std::string_view unit(end, text.end());
  if (unit.starts_with(' ')) unit.remove_prefix(1);
  return {std::isfinite(number) ? number : 0, unit};
}

}  // namespace

Result<double> parse_size_with_unit(std::string_view option, std::string_view text) {
  constexpr double kBytesMax = 0x1p60;
  const auto [number, unit] = split_number(text);
  const size_t prefix =
      unit.empty() ? std::string_view::npos : kPrefixes.find(unit[0] == 'k' ? 'K' : unit[0]);
  double bytes = 0;
  if (prefix != std::string_view::npos && (unit.substr(1) == "B" || unit.substr(1) == "iB"))
    bytes = number * std::pow(unit.substr(1) == "B" ? 1000 : 1024, prefix + 1);
  if (bytes < 1 || bytes > kBytesMax)
    return fail(Code::kInvalid, "{} is {:?}; give a size with its unit, such as 20TB or 64MiB",
                option, text);
  return bytes;
}

Result<double> parse_percent(std::string_view option, std::string_view text) {
  constexpr double kPercentMin = 0.0001;
  const auto [number, unit] = split_number(text);
  if (unit != "%" || number < kPercentMin || number > 100)
    return fail(Code::kInvalid, "{} is {:?}; give a share from {}% to 100%, such as 2%", option,
                text, kPercentMin);
  return number / 100;
}

std::string decimal_size_text(double bytes) {
  for (const char* unit : {"bytes", "kB", "MB", "GB", "TB", "PB"}) {
    if (bytes < 999.5) return fmt::format("{:.3g} {}", bytes, unit);
    bytes /= 1000;
  }
  return fmt::format("{:.3g} EB", bytes);
}

}  // namespace dogfs::tool
