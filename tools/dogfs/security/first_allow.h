#pragma once
// The first `dogfs admin security allow`: it gives a running, unsecured cluster its certificate
// authority and its root key, and leaves a recovery file and a profile. It may be repeated after
// any interruption.

#include <optional>

#include "tools/dogfs/security/security_steps.h"

namespace dogfs::tool {

// Installs the certificate authority, and returns the root key's profile, or nothing with
// --dry-run. `report` is the cluster's reply to an anonymous query. The call blocks.
Result<std::optional<Profile>> enable_security_first_time(Output& output,
                                                          const SecurityRequest& request,
                                                          const ClusterTarget& target,
                                                          const nodes::SecurityReport& report);

// For a later `allow`, which changes no key: fails if the request names keys that are not the
// cluster's. Blocks.
Result<void> check_given_files(const SecurityRequest& request, const ClusterTarget& target,
                               const Profile& profile);

}  // namespace dogfs::tool
