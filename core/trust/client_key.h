#pragma once
// Authenticates native clients by their S3 access key. An Ed25519 key is derived from its secret,
// and is shown in TLS. The cluster keeps the public half, with an endorsement: that key's signature
// of the cluster's authority. A client that is shown its own endorsement knows that it has reached
// the right cluster, so the access key alone is enough. Pure functions.

#include <string>
#include <string_view>

#include "core/base/error.h"
#include "core/trust/certificate.h"

namespace dogfs::trust {

// The derived public key allows offline guessing, so shorter secrets work only for S3 requests.
inline constexpr size_t kSecretLettersMin = 32;
// kInvalid for a secret that is too short.
Result<void> check_secret(std::string_view secret);

// Gateways and command-line clients derive different TLS keys from the same root access key.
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
// Returns the certificate authority that `key` has signed for; nothing if the signature is wrong.
std::optional<Fingerprint> endorsed_by(const crypto::Key& key, std::string_view endorsement);

}  // namespace dogfs::trust
