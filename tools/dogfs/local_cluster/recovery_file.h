#pragma once
// RecoveryFile: the secrets needed to recreate a secure cluster whose metadata servers are lost:
// its id, its certificate authority and its root key. Whoever reads it owns the cluster. JSON,
// readable only by its owner.

#include <filesystem>

#include "core/base/ids.h"
#include "core/trust/bootstrap_secrets.h"
#include "tools/client/profile.h"
#include "tools/dogfs/local_cluster/root_key.h"

namespace dogfs::tool {

// The default name of the recovery file, in the working directory.
inline constexpr std::string_view kRecoveryFileName = "dogfs-recovery.json";

struct RecoveryFile {
  ClusterId cluster;
  trust::BootstrapSecrets foundation;
  RootKey::KeyPair root;

  // Generates a certificate authority, and a cluster id if `cluster` is 0. kInvalid: the secret is
  // too short.
  static Result<RecoveryFile> make(ClusterId cluster, const RootKey::KeyPair& root);
  // kNotFound, kDenied; kInvalid names the file and the fault.
  static Result<RecoveryFile> read(const std::filesystem::path& path);
  std::string text() const;
  // Writes the file durably. Never replaces an existing file, but fails with kExists.
  Result<void> write(const std::filesystem::path& path) const;

  RootKey root_key() const { return {.key = root, .secure = true, .cluster = cluster}; }
  // A client profile with the root key, for the cluster at these servers.
  Profile profile(std::vector<Address> servers) const;
};

}  // namespace dogfs::tool
