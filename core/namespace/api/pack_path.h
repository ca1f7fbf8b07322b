#pragma once
// The paths of packs (packs.h), shared by the state machine and by clients, which choose their pack
// themselves. Pure.

#include <string>
#include <string_view>

#include "core/base/ids.h"
#include "core/placement/policy.h"

namespace dogfs::metadata {

inline constexpr std::string_view kPacksDirectory = "/.packs";

// The path of the group's pack `number` (below limits::kPacksPerPolicy) for this storage policy.
std::string pack_path(const placement::Policy& policy, uint32_t number, GroupId group = {});
// Parses the slot from a pack's name or path. Returns 0 for any other text.
Slot slot_of_pack(std::string_view name);

}  // namespace dogfs::metadata
