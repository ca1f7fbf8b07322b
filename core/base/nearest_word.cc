#include "core/base/nearest_word.h"

#include <algorithm>

namespace dogfs {

size_t edit_distance(std::string_view a, std::string_view b) {
  // The last three rows of the dynamic-programming table (optimal string alignment).
  std::vector<size_t> before(b.size() + 1);
  std::vector<size_t> above(b.size() + 1);
  std::vector<size_t> now(b.size() + 1);
  for (size_t j = 0; j <= b.size(); ++j) above[j] = j;
  for (size_t i = 1; i <= a.size(); ++i) {
    now[0] = i;
    for (size_t j = 1; j <= b.size(); ++j) {
      const size_t changed = above[j - 1] + (a[i - 1] == b[j - 1] ? 0 : 1);
      now[j] = std::min({above[j] + 1, now[j - 1] + 1, changed});
      if (i > 1 && j > 1 && a[i - 1] == b[j - 2] && a[i - 2] == b[j - 1])
        now[j] = std::min(now[j], before[j - 2] + 1);
    }
    std::swap(before, above);
    std::swap(above, now);
  }
  return above[b.size()];
}

std::string nearest_word(std::string_view typed, const std::vector<std::string>& words) {
  std::string nearest;
  size_t least = std::max<size_t>(1, typed.size() / 3) + 1;  // only closer words are suggested
  for (const auto& word : words) {
    // A prefix of a long word counts as a near match of that word.
    const bool begun = typed.size() >= 3 && word.starts_with(typed);
    const size_t distance = begun ? 1 : edit_distance(typed, word);
    if (distance >= least || distance >= std::max(typed.size(), word.size())) continue;
    nearest = word;
    least = distance;
  }
  return nearest;
}

}  // namespace dogfs
