#pragma once
// The secrets in the directory of a local cluster, each for its owner alone:
//
//   DIR/root-key.json   the root key; an open cluster keeps it in DIR/gateway
//   DIR/recovery.json   the recovery file, from which the first metadata servers certify themselves
//   DIR/admin.profile   the root key for commands; the cluster counts as secure while it is there
//   DIR/chunk-3/token   the join token of a server

#include <filesystem>
#include <optional>

#include "tools/client/profile.h"
#include "tools/dogfs/local_cluster/local_cluster.h"
#include "tools/dogfs/local_cluster/recovery_file.h"

namespace dogfs::tool {

std::filesystem::path root_key_file(const LocalCluster& cluster);
std::filesystem::path recovery_file(const LocalCluster& cluster);
std::filesystem::path admin_profile_file(const LocalCluster& cluster);
std::filesystem::path token_file(const LocalCluster& cluster, const LocalNode& node);

// For a cluster that is created secure: writes the secret files that are missing. Does nothing once
// a metadata server was started, or for another cluster.
Result<void> make_secrets(const LocalCluster& cluster);
// Makes the key in DOGFS_ACCESS_KEY and DOGFS_SECRET_KEY the root key of a secure cluster that has
// none yet, and warns if the cluster has another. True: the variables hold its root key. kInvalid.
Result<bool> take_root_key_of_variables(const LocalCluster& cluster);
// Reads the root access key. If a secure cluster's key file is missing, recreates it from the other
// secret files.
Result<RootKey> local_root_key(const LocalCluster& cluster);
// Stores a new root key. Files with another key are kept as NAME.1.old and so on. Idempotent.
Result<void> adopt_root_key(const LocalCluster& cluster, const RootKey& root,
                            const std::optional<RecoveryFile>& recovery,
                            const std::optional<Profile>& profile);
// Reads the administrator's credentials. Returns nothing for an unsecured cluster.
Result<std::optional<Profile>> admin_profile(const LocalCluster& cluster);

}  // namespace dogfs::tool
