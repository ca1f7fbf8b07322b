#pragma once
// JsonWebKeySet: the public keys of a provider (a JWK Set, RFC 7517), and the check of signatures
// with them (RFC 7518, RFC 8037). Only the algorithms of the table in json_web_key_set.cc exist
// here, so neither "none" nor an HMAC can pass. A cheap value; pure.

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/error.h"

struct evp_pkey_st;

namespace dogfs::oidc {

struct Signature {
  std::string algorithm;  // such as "RS256"
  std::string key_id;     // the JWT header's "kid"; may be empty
  std::string signed_text;
  std::string bytes;
};

// Fails with kDenied for an unsupported algorithm; the message lists the accepted algorithms.
Result<void> check_algorithm(std::string_view algorithm);

class JsonWebKeySet {
 public:
  // Leaves out keys that are not for signatures, of an unknown type, or too weak. kInvalid: the
  // text is no JWK Set.
  static Result<JsonWebKeySet> read(std::string_view text);

  // kNotFound: a newer set might have the key; kDenied: the signature is wrong.
  Result<void> verify(const Signature& signature) const;

 private:
  struct Key {
    std::string id;
    std::string family;     // "RSA", or the curve
    std::string algorithm;  // empty: any algorithm for this key type
    std::shared_ptr<evp_pkey_st> key;
  };

  std::vector<Key> keys_;
};

}  // namespace dogfs::oidc
