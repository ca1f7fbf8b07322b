#pragma once
// The names of the content modes (no hashing, SHA-256, deduplication), as the command line and
// metadata exports spell them. Pure.

#include <array>
#include <optional>
#include <string_view>

#include "core/namespace/api/inode.h"

namespace dogfs::metadata {

inline constexpr std::array<std::string_view, 3> kContentModes{"none", "sha256", "dedup"};

inline std::string_view content_mode_name(ContentMode mode) {
  return kContentModes.at(static_cast<size_t>(mode));
}

inline std::optional<ContentMode> content_mode_of(std::string_view name) {
  for (size_t i = 0; i < kContentModes.size(); ++i)
    if (kContentModes[i] == name) return static_cast<ContentMode>(i);
  return std::nullopt;
}

}  // namespace dogfs::metadata
