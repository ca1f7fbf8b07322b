#pragma once
// The certificates that a cluster gives its gateways for HTTPS. Browsers take no Ed25519, so each
// authority has an HTTPS authority: a P-256 key that is derived from its seed. Native ports take
// only Ed25519, so these certificates give no right there. Plain functions; OpenSSL generates the
// nonce of each signature.

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "core/base/error.h"
#include "core/base/time.h"
#include "core/crypto/signing.h"

namespace dogfs::trust {

inline constexpr Duration kHttpsLifetime = std::chrono::days(90);

crypto::OpenSslKey https_key(const crypto::Key& seed);
// The HTTPS public key for this seed, as a SubjectPublicKeyInfo in DER.
std::string https_public_key(const crypto::Key& seed);

// Fails with kInvalid unless each name is an IP address, or a host name that may begin with "*.".
Result<void> check_https_names(std::span<const std::string> names);

struct HttpsIssuer {
  std::vector<crypto::Key> seeds;  // private keys of all valid authorities, oldest first; not empty
  crypto::Key nonce{};             // random, for serial numbers
  WallTime now;
  // The earliest time that may be the true time, if clocks disagree.
  std::optional<WallTime> earliest{};
};

// The self-signed certificates of the HTTPS authorities, in PEM. They do not expire.
std::string https_authorities(const HttpsIssuer& issuer);
// Issues a gateway's HTTPS certificate chain in PEM, or fails with kInvalid. The newest authority
// signs the key, and each authority signs the next, so a client may trust any of them.
Result<std::string> certify_gateway(const HttpsIssuer& issuer, std::string_view public_key,
                                    std::span<const std::string> names);

}  // namespace dogfs::trust
