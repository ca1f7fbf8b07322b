#pragma once
// The top directory that an entry of the trash was removed from. A path does not identify it: the
// directory may have been replaced by another of the same name, such as a bucket with a new owner.
// So from cluster version 10 on, its id follows the log index in the entry's name
// (rules/tree/trash.h). Pure.

#include <charconv>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <fmt/format.h>

#include "core/base/ids.h"

namespace dogfs::metadata {

inline constexpr char kTrashOriginSign = '+';

inline std::string trash_origin_text(InodeId top) {
  return fmt::format("{}{:x}", kTrashOriginSign, top.value);
}

// Returns where the unique CLOCK-INDEX prefix of a trash entry's name ends, or npos without it.
inline size_t trash_stamp_end(std::string_view name) {
  const size_t clock_end = name.find('-');
  return clock_end == std::string_view::npos ? clock_end : name.find_first_of("-~+", clock_end + 1);
}

// The top-level directory that a trash entry came from. Absent for the root, or before version 10.
inline std::optional<InodeId> trash_origin(std::string_view name) {
  const size_t sign = trash_stamp_end(name);
  if (sign == std::string_view::npos || name[sign] != kTrashOriginSign) return std::nullopt;
  uint64_t id = 0;
  const auto read = std::from_chars(name.data() + sign + 1, name.data() + name.size(), id, 16);
  if (read.ec != std::errc()) return std::nullopt;
  return InodeId(id);
}

}  // namespace dogfs::metadata
