#pragma once
// The root key as the profile of a command that runs unattended. Nothing is written, and a missing
// key is never made.

#include <string>
#include <vector>

#include "tools/client/profile.h"

namespace dogfs::tool {

// Builds client credentials from the root key at this path (see read_root_key()). Errors:
// kNotFound, or kInvalid, also for a secret that is too short.
Result<Profile> root_profile(const std::string& root_key, std::vector<Address> servers);

}  // namespace dogfs::tool
