#pragma once
// The order of a directory's entries in a raw listing and in a backup: visible names, then dormant
// directories (which hold only old versions), then noncurrent versions. For any type with the name,
// sequence and dormant members of ImageFound. Pure.

#include <string_view>
#include <tuple>

namespace dogfs::metadata {

bool is_history(const auto& entry) { return entry.dormant || entry.sequence != 0; }
auto rank_of(const auto& entry) {
  return std::tuple(entry.sequence != 0, entry.dormant, std::string_view(entry.name),
                    ~entry.sequence);
}

}  // namespace dogfs::metadata
