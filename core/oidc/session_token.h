#pragma once
// Temporary credentials, and the session token that carries them. The token is sealed with
// AES-256-GCM under a key that all gateways derive, so no gateway stores a session. The token alone
// grants no access: it appears in presigned URLs, and hides the secret key. Pure.
//
//   "dogfs1" base64url(nonce, encrypted JSON, tag)

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/crypto/aead.h"

namespace dogfs::oidc {

struct TemporaryKey {
  std::string access_key;
  std::string secret;
  int64_t ends = 0;  // seconds since 1970
  std::string person_id;
  std::string name;
  std::vector<std::string> groups;  // the person's groups at the identity provider
  std::string session_name;
  std::string policy;  // empty: there is no session policy
  bool operator==(const TemporaryKey&) const = default;
};

// A single-sign-on user's id: "sso:" and 32 hexadecimal digits. Local ids never have a colon.
std::string person_id(std::string_view issuer, std::string_view subject);

// Whether the text is meant as one of our tokens. Clients also send tokens of other stores.
bool is_session_token(std::string_view text);

class SessionSeal {
 public:
  // A token can be opened only with the same root secret, issuer and client id.
  SessionSeal(std::string_view root_secret, std::string_view issuer, std::string_view client_id);

  // Encrypts credentials into a session token. `nonce` must be random, and all texts UTF-8.
  std::string seal(const TemporaryKey& key, const crypto::Nonce& nonce) const;
  // Returns nothing if the token was altered or has another key. Does not check its expiry.
  std::optional<TemporaryKey> open(std::string_view token) const;

 private:
  crypto::Key key_;
};

}  // namespace dogfs::oidc
