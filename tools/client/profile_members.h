#pragma once
// Remembers a cluster's metadata servers in the client's profile. A file from `dogfs login` gains a
// line for each new member, and keeps the earlier servers, because commands find the login by any
// of them. Other profiles belong to whoever wrote them, and are only read.

#include <optional>
#include <vector>

#include "core/env/network.h"
#include "core/env/saved_members.h"
#include "tools/client/profile.h"

namespace dogfs {

// Returns the profile's saved servers, or none unless it names one of the `given` servers. A later
// failure to save leaves the profile unchanged.
SavedMembers members_of_profile(const std::optional<Profile>& profile,
                                const std::vector<Address>& given);

}  // namespace dogfs
