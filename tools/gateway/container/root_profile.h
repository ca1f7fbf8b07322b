#pragma once
// The root key as the profile of a command that runs unattended. Nothing is written, and a missing
// key is never made.

#include <string>
#include <vector>

#include "tools/client/profile.h"

namespace dogfs::tool {

// `root_key`: as for read_root_key(). kNotFound; kInvalid, also if the secret is too short.
Result<Profile> root_profile(const std::string& root_key, std::vector<Address> servers);

}  // namespace dogfs::tool
