#include "core/http/range.h"

#include <algorithm>
#include <charconv>

#include "core/http/headers.h"

namespace dogfs::http {
namespace {

std::optional<uint64_t> number(std::string_view text) {
  uint64_t value = 0;
  const char* end = text.data() + text.size();
  const auto [rest, error] = std::from_chars(text.data(), end, value);
  // A number that overflows is beyond the end of any object.
  if (error == std::errc::result_out_of_range && rest == end) return UINT64_MAX;
  if (error != std::errc() || rest != end) return std::nullopt;
  return value;
}

}  // namespace

RangeAnswer parse_range(std::string_view header, uint64_t size) {
  constexpr std::string_view kUnit = "bytes=";
  if (lower_case(header.substr(0, kUnit.size())) != kUnit) return {};
  const std::string_view text = trimmed(header.substr(kUnit.size()));
  const size_t dash = text.find('-');
  if (dash == text.npos || text.find(',') != text.npos) return {};
  const auto first = number(text.substr(0, dash));
  const auto last = number(text.substr(dash + 1));
  if (dash == 0) {  // a suffix range: the last N bytes
    if (!last) return {};
    if (*last == 0 || size == 0) return {.range = {}, .unsatisfiable = true};
    const uint64_t length = std::min(*last, size);
    return {.range = ByteRange{size - length, length}};
  }
  if (!first || (!last && dash + 1 < text.size()) || (last && *last < *first)) return {};
  if (*first >= size) return {.range = {}, .unsatisfiable = true};
  const uint64_t end = last ? std::min(*last, size - 1) + 1 : size;
  return {.range = ByteRange{*first, end - *first}};
}

}  // namespace dogfs::http
