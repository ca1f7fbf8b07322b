#pragma once
// The paths of packs, the internal files whose blocks hold many small files (packs.h). The state
// machine and clients, which choose their pack themselves, share these functions. Pure.

#include <string>
#include <string_view>

#include "core/base/ids.h"
#include "core/placement/policy.h"

namespace dogfs::metadata {

inline constexpr std::string_view kPacksDirectory = "/.packs";

// The path of the group's pack `number` (below limits::kPacksPerPolicy) for this storage policy.
std::string pack_path(const placement::Policy& policy, uint32_t number, GroupId group = {});
// Parses the slot (metadata partition key) from a pack's name or path; 0 for any other text.
Slot slot_of_pack(std::string_view name);

}  // namespace dogfs::metadata
