#pragma once
// The directory in which gateways keep users, their keys and their policies. Every metadata group
// needs it to authorise requests, so every group holds a copy.

#include <string_view>

namespace dogfs::metadata {

inline constexpr std::string_view kUsersDirectory = "/.users";
// Users and keys that were disabled while a metadata group was lost, when no record could change.
// This file is in the root group alone, and its label overrides the records.
inline constexpr std::string_view kDisabledUsersFile = "/.users-disabled";

}  // namespace dogfs::metadata
