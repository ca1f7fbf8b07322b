#pragma once
// RootKeyChange: replaces the root key of a cluster, with or without security. Each step may be cut
// off anywhere, and is then repeated. In a secure cluster the Env has the trust of a root key. One
// thread.

#include "nodes/client/security_admin.h"
#include "nodes/gateway/auth/root_key/root_key_calls.h"
#include "nodes/gateway/auth/root_key/secret_store.h"

namespace dogfs::nodes {

// kUnsupported below the cluster version that has replacements; errors of RootKeys::replace.
Result<void> check_replaceable(const RootKeyReport& report, const AccessKey& next);

class RootKeyChange {
 public:
  // `client` and `calls` must outlive this object.
  RootKeyChange(Env& env, Client& client, RootKeyCalls& calls)
      : env_(env), client_(client), calls_(calls) {}

  // kDenied, with the reason, if this is not a root key of the cluster. In an open cluster whose
  // root key was never replaced, only the users' secrets and the running gateways can show that.
  Task<Result<void>> check(AccessKey root);

  // `present` is the root key that decrypts the users' secrets now; empty if that key is lost.
  Task<Result<SecurityPlan>> plan_replacement(AccessKey present, AccessKey next);
  // Makes `next` the current root key, and lets it decrypt all secrets that `present` decrypts.
  Task<Result<void>> replace(AccessKey present, AccessKey next);

  // If `patient`, it waits some seconds for the leader to know which gateways run. kDenied:
  // `current` is not the current key.
  Task<Result<SecurityPlan>> plan_retirement(AccessKey current, bool patient);
  // Invalidates all other root keys, and drops their copies of the secrets that `current` decrypts.
  Task<Result<void>> retire(AccessKey current);

 private:
  Env& env_;
  Client& client_;
  RootKeyCalls& calls_;
};

}  // namespace dogfs::nodes
