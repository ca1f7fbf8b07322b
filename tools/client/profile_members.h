#pragma once
// The metadata servers in a profile, for ClientOptions::saved. A login gains a line for each new
// member, and keeps the earlier servers, because commands find the login by any of them. Other
// profiles belong to whoever wrote them, and are only read.

#include <optional>
#include <vector>

#include "core/env/network.h"
#include "core/env/saved_members.h"
#include "tools/client/profile.h"

namespace dogfs {

// Empty unless the profile names one of the `given` servers. Saving may fail, and then changes
// nothing.
SavedMembers members_of_profile(const std::optional<Profile>& profile,
                                const std::vector<Address>& given);

}  // namespace dogfs
