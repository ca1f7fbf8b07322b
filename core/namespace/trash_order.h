#pragma once
// The order of removal among the names in the trash. A name begins with CLOCK-INDEX in
// hexadecimal. The log index is not padded, so a listing has 10 before f. Pure.

#include <string_view>
#include <tuple>

namespace dogfs::metadata {

inline bool removed_before(std::string_view one, std::string_view other) {
  const auto rank = [](std::string_view name) {
    const size_t clock_end = name.find('-');
    return std::tuple(name.substr(0, clock_end), name.find_first_of("-~", clock_end + 1), name);
  };
  return rank(one) < rank(other);
}

}  // namespace dogfs::metadata
