#include "core/trust/client_key.h"

#include "core/crypto/mac.h"
#include "core/crypto/signing.h"

namespace dogfs::trust {
namespace {

// The text that a client's key signs. TLS 1.3 signs only texts with leading spaces, never this.
std::string endorsed_text(const Fingerprint& authority) {
  return std::string("DogFS: this key believes the authority ").append(crypto::view(authority));
}

}  // namespace

Result<void> check_secret(std::string_view secret) {
  if (secret.size() >= kSecretLettersMin) return {};
  return fail(Code::kInvalid,
              "the secret key has {} characters, and a secure cluster needs at least {}, because "
              "short secrets can be guessed; use a key that DogFS generated",
              secret.size(), kSecretLettersMin);
}

crypto::Key client_seed(std::string_view access_key, std::string_view secret, KeyUse use) {
  return crypto::derive(secret, use == KeyUse::kGateway ? "DogFS gateway key" : "DogFS client key",
                        access_key);
}

std::string endorse(const crypto::Key& seed, const Fingerprint& authority) {
  return std::string(crypto::view(authority)) + crypto::sign(seed, endorsed_text(authority));
}

std::optional<Fingerprint> endorsed_by(const crypto::Key& key, std::string_view endorsement) {
  const auto authority = crypto::key_from(endorsement.substr(0, crypto::kKeyBytes));
  if (!authority) return std::nullopt;
  if (crypto::verify(key, endorsed_text(*authority), endorsement.substr(crypto::kKeyBytes)))
    return authority;
  return std::nullopt;
}

}  // namespace dogfs::trust
