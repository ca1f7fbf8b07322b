#pragma once
// BootstrapSecrets: the keys that make a metadata server the certificate authority of a cluster. A
// command generates them and writes them to the recovery file before any server receives them. A
// plain value, and a secret.

#include <string>
#include <vector>

#include "core/trust/state.h"

namespace dogfs::trust {

struct BootstrapSecrets {
  crypto::Key secret{};  // encrypts the private keys of the cluster's certificate authorities
  crypto::Key seed{};    // the authority's private key
  std::vector<std::string> chain;  // the authority's certificate, then those of its predecessors
  std::vector<ClientKey> root_keys;

  // `secret` and `seed` come from Env::secret_key(). kInvalid: the root key's secret is too short.
  static Result<BootstrapSecrets> make(const crypto::Key& secret, const crypto::Key& seed,
                                       std::string_view root_access_key,
                                       std::string_view root_secret);
  Fingerprint fingerprint() const;

  std::string encode() const;
  // Fails with kInvalid for malformed bytes, or if the seed does not match the certificate.
  static Result<BootstrapSecrets> decode(std::string_view bytes);
  bool operator==(const BootstrapSecrets&) const = default;
};

inline constexpr std::string_view kRootName = "root";

// Derives the root access key's admin and gateway keys. kInvalid: its secret is too short.
Result<std::vector<ClientKey>> root_keys_of(std::string_view access_key, std::string_view secret,
                                            const Fingerprint& authority);

}  // namespace dogfs::trust
