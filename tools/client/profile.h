#pragma once
// Profile: the access key with which a client proves who it is to one secure cluster. It comes from
// variables, or from a file of "name = value" lines that only its owner may read. A plain value,
// and a secret: no error repeats a part of it.

#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/base/error.h"
#include "core/base/ids.h"
#include "core/env/network.h"
#include "core/trust/trust.h"

namespace dogfs {

// The name of the admin's profile in the directory of a local cluster.
inline constexpr std::string_view kAdminProfileName = "admin.profile";

struct Profile {
  trust::ClientCredentials credentials;
  ClusterId cluster;             // 0: not known
  std::vector<Address> servers;  // the metadata servers; used to match a profile to a cluster
  std::filesystem::path file;    // empty: the profile comes from environment variables

  std::string text() const;
  // kNotFound; kDenied, also when others may read or change the file; kInvalid.
  static Result<Profile> read(const std::filesystem::path& file);
  // The profile's origin, for messages: "DOGFS_ACCESS_KEY", or the path of its file.
  std::string source() const;
};

// Reads credentials from DOGFS_ACCESS_KEY and DOGFS_SECRET_KEY, or else from the file in
// DOGFS_PROFILE. kInvalid if only one of the two key variables is set.
Result<std::optional<Profile>> profile_of_variables();

// Where `dogfs login` keeps the profile of this cluster; empty without a home directory.
std::filesystem::path login_file(ClusterId cluster);
// The cluster's login file, if any. Without a cluster id: the newest login that shares a server.
std::optional<std::filesystem::path> find_login(ClusterId cluster,
                                                const std::vector<Address>& servers);

// Finds the client's credentials. Tries the environment variables, the saved login, and then the
// admin profile of a matching local cluster (in `directory`, in DOGFS_CLUSTER, or of the last
// `cluster up`). Returns nothing if there are none. An unusable profile is an error, never skipped.
// DOGFS_FINGERPRINT overrides the profile's certificate authorities.
Result<std::optional<Profile>> find_profile(ClusterId cluster, const std::vector<Address>& servers,
                                            const std::filesystem::path& directory = {});

// Replaces the profile's trusted certificate authorities with DOGFS_FINGERPRINT, if that is set.
Result<std::optional<Profile>> with_pinned_authority(std::optional<Profile> profile);

// Builds the TLS credentials for Env::set_trust; null without a profile. kInvalid if the secret is
// too short.
Result<std::shared_ptr<trust::Trust>> trust_of(const std::optional<Profile>& profile);

}  // namespace dogfs
