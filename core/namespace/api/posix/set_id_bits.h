#pragma once
// The set-user-id and set-group-id bits of a mode, which a write by anybody but root clears.
// Pure.

#include <cstdint>

namespace dogfs::metadata {

// Keeps set-group-id if the group may not execute the file, as the bit then has another meaning.
constexpr uint16_t without_set_id_bits(uint32_t mode) {
  const bool group_executes = (mode & 0010) != 0;
  return static_cast<uint16_t>(mode & (group_executes ? 01777 : 03777));
}

}  // namespace dogfs::metadata
