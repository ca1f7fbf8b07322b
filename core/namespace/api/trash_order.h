#pragma once
// Sorts trash entries by time of removal. Their names begin with CLOCK-INDEX in hexadecimal, but
// the log index is not padded, so plain string order would put 10 before f. Pure.

#include <string_view>
#include <tuple>

#include "core/namespace/api/trash_origin.h"

namespace dogfs::metadata {

inline bool removed_before(std::string_view one, std::string_view other) {
  const auto rank = [](std::string_view name) {
    return std::tuple(name.substr(0, name.find('-')), trash_stamp_end(name), name);
  };
  return rank(one) < rank(other);
}

}  // namespace dogfs::metadata
