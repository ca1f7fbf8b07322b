#pragma once
// How an access key serves a native client. An Ed25519 key is derived from its secret, and is shown
// in TLS. The cluster keeps the public half, with an endorsement: that key's signature of the
// cluster's authority. A client that is shown its own endorsement knows that it has reached the
// right cluster, so the access key alone is enough. Pure functions.

#include <string>
#include <string_view>

#include "core/base/error.h"
#include "core/trust/certificate.h"

namespace dogfs::trust {

// The public half lets anybody test guesses, so a short secret serves S3 only.
inline constexpr size_t kSecretLettersMin = 32;
// kInvalid for a secret that is too short.
Result<void> check_secret(std::string_view secret);

// A gateway has the root key, and derives another key from it than a command does.
enum class KeyUse : uint8_t { kClient, kGateway };
crypto::Key client_seed(std::string_view access_key, std::string_view secret, KeyUse use);

// The cluster's record of a client's key.
struct ClientKey {
  crypto::Key key{};
  Role role = Role::kUser;
  std::string name;  // the name of the key's holder
  std::string endorsement;
  bool operator==(const ClientKey&) const = default;
};

std::string endorse(const crypto::Key& seed, const Fingerprint& authority);
// The authority that the key endorsed; nothing for bytes that it did not sign.
std::optional<Fingerprint> endorsed_by(const crypto::Key& key, std::string_view endorsement);

}  // namespace dogfs::trust
