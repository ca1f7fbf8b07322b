#pragma once
// TemporaryKeys: the credentials of people who come by single sign-on. Nothing is stored. The
// session token says who the person is and in which of the provider's groups; the policies of these
// groups are read at each use. Owned by Access; any number of calls at a time.

#include <map>
#include <string>

#include "core/oidc/provider_token.h"
#include "core/oidc/session_token.h"
#include "nodes/access/caller.h"
#include "nodes/gateway/auth/users.h"

namespace dogfs::nodes {

inline constexpr int64_t kSessionSecondsMax = int64_t{12} * 3600;

// The single sign-on settings, which must be equal on all gateways of a cluster.
struct SignOnRules {
  std::string issuer;  // empty: there is no single sign-on
  std::string client_id;
  // Maps a group of the identity provider to groups of the cluster.
  std::multimap<std::string, std::string> groups;
  int64_t seconds_max = kSessionSecondsMax;
};

struct SessionRequest {
  int64_t seconds = 0;
  std::string name;
  std::string policy = {};  // a validated session policy, or empty
};

class TemporaryKeys {
 public:
  TemporaryKeys(Env& env, Users& users, std::string_view root_secret, SignOnRules rules);

  // Creates a temporary key for a person whom the identity provider has authenticated.
  oidc::TemporaryKey make(const oidc::SsoIdentity& person, const SessionRequest& wish) const;
  std::string token_of(const oidc::TemporaryKey& key) const;
  // Decodes a session token, or returns kInvalidToken. Does not check the key's expiry.
  s3::Result<oidc::TemporaryKey> open(std::string_view access_key, std::string_view token) const;
  // kAccessDenied: none of the person's groups has a policy now.
  Task<s3::Result<Caller>> caller_of(oidc::TemporaryKey key);
  // Like caller_of(), for a login. A refusal names the groups that the provider sent.
  Task<s3::Result<Caller>> admit(oidc::SsoIdentity person, oidc::TemporaryKey key);

  const SignOnRules& rules() const { return rules_; }

 private:
  Env& env_;
  Users& users_;
  const SignOnRules rules_;
  const oidc::SessionSeal seal_;
};

}  // namespace dogfs::nodes
