#pragma once
// A rename can move entries beyond the depth or the length that a path may have. An administrator
// still reaches them by listing their directories by id. Pure.

#include <algorithm>
#include <cstdint>
#include <string_view>
#include <utility>

#include "core/base/limits.h"
#include "core/namespace/api/queries.h"

namespace dogfs::procedures {

inline bool exceeds_path_limits(std::string_view path) {
  return path.size() > limits::kPathBytesMax ||
         std::cmp_greater(std::ranges::count(path, '/'), limits::kPathDepthMax);
}

// Builds a query that lists a directory by its id, with the complete metadata of each entry. A
// subdirectory's id is in `file.file`. Servers of older releases answer kInvalid.
inline metadata::ListQuery listing_by_id(InodeId directory) {
  constexpr uint32_t kPageEntries = 32;  // each entry may need a row of another metadata group
  return {.path = "", .after = "", .limit = kPageEntries, .directory = directory, .verbatim = true};
}

}  // namespace dogfs::procedures
