#pragma once
// The words for the types of files in JSON: exports, the command line and REST use the same.
// Programs compare them, so they never change.

#include <array>
#include <string_view>

#include "core/namespace/api/inode.h"

namespace dogfs::metadata {

// Indexed by FileType.
inline constexpr std::array<std::string_view, 6> kFileTypeKeys{
    "regular", "symlink", "fifo", "socket", "character_device", "block_device"};

constexpr std::string_view file_type_key(FileType type) {
  return kFileTypeKeys[static_cast<size_t>(type)];
}

}  // namespace dogfs::metadata
