#include "core/crypto/signing.h"

#include <openssl/err.h>
#include <openssl/evp.h>

#include "core/base/check.h"

namespace dogfs::crypto {
namespace {

constexpr size_t kSignatureBytes = 64;
using DigestContext = std::unique_ptr<EVP_MD_CTX, decltype(&EVP_MD_CTX_free)>;

}  // namespace

void FreeKey::operator()(evp_pkey_st* key) const { EVP_PKEY_free(key); }

OpenSslKey openssl_private_key(const Key& seed) {
  OpenSslKey key(EVP_PKEY_new_raw_private_key(EVP_PKEY_ED25519, nullptr, seed.data(), seed.size()));
  CHECK(key != nullptr);
  return key;
}

OpenSslKey openssl_public_key(const Key& key) {
  OpenSslKey made(EVP_PKEY_new_raw_public_key(EVP_PKEY_ED25519, nullptr, key.data(), key.size()));
  CHECK(made != nullptr);
  return made;
}

Key public_key(const Key& seed) {
  Key key{};
  size_t length = key.size();
  CHECK(EVP_PKEY_get_raw_public_key(openssl_private_key(seed).get(), key.data(), &length) == 1);
  return key;
}

std::string sign(const Key& seed, std::string_view message) {
  const OpenSslKey key = openssl_private_key(seed);
  const DigestContext context(EVP_MD_CTX_new(), EVP_MD_CTX_free);
  std::string signature(kSignatureBytes, '\0');
  size_t length = signature.size();
  CHECK(context != nullptr &&
        EVP_DigestSignInit(context.get(), nullptr, nullptr, nullptr, key.get()) == 1 &&
        EVP_DigestSign(context.get(), reinterpret_cast<unsigned char*>(signature.data()), &length,
                       bytes_of(message), message.size()) == 1);
  return signature;
}

bool verify(const Key& key, std::string_view message, std::string_view signature) {
  const OpenSslKey signer = openssl_public_key(key);
  const DigestContext context(EVP_MD_CTX_new(), EVP_MD_CTX_free);
  CHECK(context != nullptr &&
        EVP_DigestVerifyInit(context.get(), nullptr, nullptr, nullptr, signer.get()) == 1);
  const bool right = EVP_DigestVerify(context.get(), bytes_of(signature), signature.size(),
                                      bytes_of(message), message.size()) == 1;
  ERR_clear_error();  // a leftover error would be blamed on this thread's next TLS call
  return right;
}

}  // namespace dogfs::crypto
