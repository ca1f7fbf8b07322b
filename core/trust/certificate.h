#pragma once
// Certificates: X.509 version 3 with Ed25519 keys, in DER, made and read by OpenSSL. Pure
// functions.
//
// A certificate does not expire (RFC 5280, 4.1.2.5), so that no clock can stop a cluster. It ends
// when its key is revoked or its authority is retired.

#include <span>
#include <string>
#include <string_view>

#include "core/base/error.h"
#include "core/trust/principal.h"

namespace dogfs::trust {

// The most certificate authorities in a cluster's life: each adds about 320 bytes to every chain.
inline constexpr size_t kAuthoritiesMax = 64;

// SHA-256 of the key's SubjectPublicKeyInfo, as `openssl pkey -pubout -outform der | sha256sum`.
using Fingerprint = crypto::Key;
Fingerprint fingerprint_of(const crypto::Key& key);
// Formats a fingerprint as "sha256:" and 64 hexadecimal digits.
std::string fingerprint_text(const Fingerprint& fingerprint);
// The prefix "sha256:" is optional. Fails with kInvalid.
Result<Fingerprint> parse_fingerprint(std::string_view text);

// The certificate of an authority, signed by the authority before it or, if it is the first, by
// itself. For a client, `certify_self` wraps a key that needs no authority.
std::string certify_authority(const crypto::Key& issuer_seed, const crypto::Key& key);
std::string certify_self(const crypto::Key& seed);
// Issues a server's certificate. `server` must have a key, and the role kMetadata or kChunk.
std::string certify_server(const crypto::Key& issuer_seed, const Principal& server);

// Returns the public key in a certificate, or kInvalid.
Result<crypto::Key> certified_key(std::string_view certificate);

struct CertifiedSubject {
  Principal server;
  crypto::Key issuer{};  // the authority that signed the server's certificate
  crypto::Key anchor{};  // the trusted authority at which the chain ended
};
// Follows `chain`, the server's certificate first, up to one of the authorities, or else kDenied.
Result<CertifiedSubject> verify_chain(std::span<const std::string> chain,
                                      std::span<const Fingerprint> authorities);

}  // namespace dogfs::trust
