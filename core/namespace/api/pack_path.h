#pragma once
// Where packs are (packs.h), for the state machine and for clients, who choose one by themselves.
// Pure.

#include <string>
#include <string_view>

#include "core/base/ids.h"
#include "core/placement/policy.h"

namespace dogfs::metadata {

inline constexpr std::string_view kPacksDirectory = "/.packs";

// Of files of that policy; `number` below limits::kPacksPerPolicy. Each group has packs of its own.
std::string pack_path(const placement::Policy& policy, uint32_t number, GroupId group = {});
// The slot that the name or the path of a pack gives; 0 for any other text.
Slot slot_of_pack(std::string_view name);

}  // namespace dogfs::metadata
