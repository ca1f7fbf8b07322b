#pragma once
// The first `dogfs admin security allow`: it gives a running, open cluster its authority and its
// root key, and leaves a recovery file and a profile. It may be repeated after any interruption.

#include <optional>

#include "tools/dogfs/security/security_steps.h"

namespace dogfs::tool {

// Blocks. The root key's profile, once the cluster has an authority; nothing after --dry-run.
// `report`: what the cluster told a caller without a key.
Result<std::optional<Profile>> enable_security_first_time(Output& output,
                                                          const SecurityRequest& request,
                                                          const ClusterTarget& target,
                                                          const nodes::SecurityReport& report);

// For a later `allow`, which changes no key: fails if the request names keys that are not the
// cluster's. Blocks.
Result<void> check_given_files(const SecurityRequest& request, const ClusterTarget& target,
                               const Profile& profile);

}  // namespace dogfs::tool
