#include "core/base/words.h"

#include <array>
#include <utility>

#include <fmt/format.h>

namespace dogfs {

std::string counted(uint64_t count, std::string_view singular, std::string_view plural) {
  if (count == 1) return fmt::format("1 {}", singular);
  return plural.empty() ? fmt::format("{} {}s", count, singular)
                        : fmt::format("{} {}", count, plural);
}

std::string size_in_words(uint64_t bytes) {
  constexpr std::array kUnits = {"KiB", "MiB", "GiB", "TiB", "PiB", "EiB"};
  if (bytes < 1024) return counted(bytes, "byte");
  uint64_t unit = 1024;
  for (size_t i = 0;; ++i, unit *= 1024) {
    const uint64_t tenths = bytes / unit * 10 + (bytes % unit * 10 + unit / 2) / unit;
    if (tenths < 10240) return fmt::format("{}.{} {}", tenths / 10, tenths % 10, kUnits.at(i));
  }
}

std::string seconds_in_words(uint64_t seconds) {
  constexpr std::array<std::pair<uint64_t, std::string_view>, 3> kUnits = {
      {{86400, "day"}, {3600, "hour"}, {60, "minute"}}};
  for (const auto& [length, name] : kUnits)
    if (seconds >= 2 * length) return counted((seconds - length / 2) / length + 1, name);
  return counted(seconds, "second");
}

}  // namespace dogfs
