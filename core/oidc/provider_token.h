#pragma once
// The signed tokens of a provider (JWT, RFC 7519): their form, the rules for their claims (OpenID
// Connect Core 1.0, section 3.1.3.7; RFC 8725), and the person whom they name. Pure.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/error.h"
#include "core/oidc/json_web_key_set.h"

namespace dogfs::oidc {

inline constexpr size_t kTokenBytesMax = 20'000;  // the same limit as in AWS
inline constexpr int64_t kLeewaySeconds = 60;     // allowed clock skew to the provider

struct ProviderToken {
  Signature signature;
  std::string type;    // the header's "typ" in lower case; empty if absent
  std::string claims;  // JSON; untrusted until the signature is verified
};

// Fails with kDenied unless the text is a signed JWT in compact form, with an accepted algorithm.
Result<ProviderToken> read_token(std::string_view text);

struct TokenRules {
  std::string issuer;
  std::string client_id;
  std::vector<std::string> audiences = {};  // further trusted audiences
  // Set for a login: the token must be an ID token for `client_id` itself, and repeat this nonce.
  std::optional<std::string> nonce = {};
};

// Validates the claims at Unix time `now`. kDeadline: the token has expired; otherwise kDenied.
Result<void> check_claims(const ProviderToken& token, const TokenRules& rules, int64_t now);

struct ClaimNames {
  std::string name;  // the claim with the display name; empty: preferred_username or email
  std::string groups = "groups";  // a claim, or a path such as realm_access.roles
};

struct SsoIdentity {
  std::string subject;  // the provider's permanent id for the person
  std::string name;     // for display only; defaults to the subject
  std::vector<std::string> groups;
};

// Reads a token's claims or a UserInfo response. kDenied if it has no valid subject.
Result<SsoIdentity> read_person(std::string_view claims, const ClaimNames& names);

}  // namespace dogfs::oidc
