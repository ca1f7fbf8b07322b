#pragma once
// Code shared by the commands that use a root key: finding its file, checking it against the
// cluster, and reaching the cluster with it.

#include <filesystem>
#include <functional>
#include <optional>

#include "nodes/gateway/auth/root_key/root_key_change.h"
#include "tools/dogfs/local_cluster/root_key.h"
#include "tools/dogfs/session/cluster_target.h"

namespace dogfs::tool {

inline nodes::AccessKey access_key_of(const RootKey::KeyPair& key) { return {key.id, key.secret}; }
inline crypto::Key identity_of(const RootKey::KeyPair& key) {
  return trust::root_identity(key.id, key.secret);
}
inline RootKey::KeyPair key_in(const Profile& profile) {
  return {profile.credentials.access_key, profile.credentials.secret};
}

// All referenced objects outlive the body's task.
struct RootKeySession {
  Env& env;
  nodes::Client& client;
  nodes::RootKeyCalls& calls;
  nodes::RootKeyChange& change;
};
using RootKeyBody = std::function<Task<Result<void>>(RootKeySession)>;
// Runs `body` with a session that uses the Env's credentials.
Task<Result<void>> with_root_keys(Env& env, nodes::Client& client, nodes::ClientOptions options,
                                  RootKeyBody body);
// Both functions block until the cluster has answered.
Result<void> ask_root_keys(const ClusterTarget& target, std::shared_ptr<trust::Trust> trust,
                           const RootKeyBody& body);
Result<nodes::RootKeyReport> root_key_report(const ClusterTarget& target,
                                             std::shared_ptr<trust::Trust> trust);

struct FoundRootKey {
  RootKey root;
  std::string source;  // where the key was found, for messages
};
// Reads the root key from `file`; else from the profile, if that holds a root key; else from the
// usual file. No key is made. kNotFound, and the errors of read_root_key.
Result<FoundRootKey> find_root_key(const std::string& file, const ClusterTarget& target,
                                   const nodes::RootKeyReport& report);
// kDenied, naming the source, when the key is not the cluster's.
Task<Result<void>> check_found_key(RootKeySession session, FoundRootKey found);
// Checks the key for `dogfs admin security allow`, using the user's profile if any. Blocks.
Result<void> check_root_key(const ClusterTarget& target, const RootKey& root,
                            const std::string& file);

// Asks with the user's profile, or else with the first of `keys` that the cluster takes. Blocks.
Result<nodes::RootKeyReport> first_report(const ClusterTarget& target,
                                          const std::vector<RootKey>& keys);
// Builds a client profile with this root key. Returns nothing for an unsecured cluster.
std::optional<Profile> root_profile(const ClusterTarget& target, const nodes::RootKeyReport& report,
                                    const RootKey::KeyPair& key);

}  // namespace dogfs::tool
