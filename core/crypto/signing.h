#pragma once
// Ed25519. A private key is its seed of 32 bytes; a public key is a Key, too. Pure functions: a
// signature depends on the key and the message alone.

#include <memory>
#include <string>
#include <string_view>

#include "core/crypto/key.h"

struct evp_pkey_st;

namespace dogfs::crypto {

struct FreeKey {
  void operator()(evp_pkey_st* key) const;
};
using OpenSslKey = std::unique_ptr<evp_pkey_st, FreeKey>;
OpenSslKey openssl_private_key(const Key& seed);
OpenSslKey openssl_public_key(const Key& key);

Key public_key(const Key& seed);
std::string sign(const Key& seed, std::string_view message);
bool verify(const Key& key, std::string_view message, std::string_view signature);

}  // namespace dogfs::crypto
