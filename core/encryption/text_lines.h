#pragma once
// The lines of a key file as people save it: without a byte order mark, blanks at either end, empty
// lines and comment lines.

#include <ranges>
#include <string_view>
#include <utility>
#include <vector>

namespace dogfs::encryption {

// With their numbers, from 1 up.
inline std::vector<std::pair<size_t, std::string_view>> text_lines(std::string_view text) {
  constexpr std::string_view kByteOrderMark = "\xef\xbb\xbf";
  constexpr std::string_view kBlanks = " \t\r";
  if (text.starts_with(kByteOrderMark)) text.remove_prefix(kByteOrderMark.size());
  std::vector<std::pair<size_t, std::string_view>> lines;
  size_t number = 0;
  for (const auto part : std::views::split(text, '\n')) {
    ++number;
    const std::string_view line(part);
    const size_t first = line.find_first_not_of(kBlanks);
    if (first == std::string_view::npos || line[first] == '#') continue;
    lines.emplace_back(number, line.substr(first, line.find_last_not_of(kBlanks) + 1 - first));
  }
  return lines;
}

}  // namespace dogfs::encryption
