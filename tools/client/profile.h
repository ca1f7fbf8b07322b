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
  std::vector<Address> servers;  // metadata servers, by which the profile is found
  std::filesystem::path file;    // empty: the profile comes from environment variables

  std::string text() const;
  // kNotFound; kDenied, also when others may read or change the file; kInvalid.
  static Result<Profile> read(const std::filesystem::path& file);
  // The profile's origin, for messages: "DOGFS_ACCESS_KEY", or the path of its file.
  std::string source() const;
};

// DOGFS_ACCESS_KEY with DOGFS_SECRET_KEY; else the file that DOGFS_PROFILE
// names. kInvalid when only a half of the key is set.
Result<std::optional<Profile>> profile_of_variables();

// Where `dogfs login` keeps the profile of this cluster; empty without a home directory.
std::filesystem::path login_file(ClusterId cluster);
// The cluster's login file, if any. Without a cluster id: the newest login that shares a server.
std::optional<std::filesystem::path> find_login(ClusterId cluster,
                                                const std::vector<Address>& servers);

// The first of: the variables; the login; the admin's profile of the local cluster in `directory`,
// in DOGFS_CLUSTER or of the last `cluster up`, if that is the cluster. Returns nothing if the
// client has no key. A profile that cannot be used is an error, never passed over.
// DOGFS_FINGERPRINT takes the place of the profile's authorities.
Result<std::optional<Profile>> find_profile(ClusterId cluster, const std::vector<Address>& servers,
                                            const std::filesystem::path& directory = {});

// For a profile that the caller has from elsewhere: DOGFS_FINGERPRINT, as in find_profile().
Result<std::optional<Profile>> with_pinned_authority(std::optional<Profile> profile);

// For Env::set_trust; null without a profile. kInvalid: the secret is too short.
Result<std::shared_ptr<trust::Trust>> trust_of(const std::optional<Profile>& profile);

}  // namespace dogfs
