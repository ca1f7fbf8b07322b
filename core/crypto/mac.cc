#include "core/crypto/mac.h"

#include <string>

#include <openssl/core_names.h>
#include <openssl/evp.h>
#include <openssl/kdf.h>

#include "core/base/check.h"

namespace dogfs::crypto {
namespace {

// The context gets an empty key, because OpenSSL 3.0 can only duplicate a context that has a key.
EVP_MAC_CTX* new_sha256_mac() {
  EVP_MAC* const mac = EVP_MAC_fetch(nullptr, "HMAC", nullptr);
  CHECK(mac != nullptr);
  EVP_MAC_CTX* const context = EVP_MAC_CTX_new(mac);
  EVP_MAC_free(mac);
  std::string digest = "SHA256";
  const std::array parameters = {
      OSSL_PARAM_construct_utf8_string(OSSL_MAC_PARAM_DIGEST, digest.data(), 0),
      OSSL_PARAM_construct_end()};
  CHECK(context != nullptr && EVP_MAC_init(context, bytes_of({}), 0, parameters.data()) == 1);
  return context;
}

OSSL_PARAM octets(const char* name, std::string& bytes) {
  return OSSL_PARAM_construct_octet_string(name, bytes.data(), bytes.size());
}

}  // namespace

void Mac::Free::operator()(evp_mac_ctx_st* context) const { EVP_MAC_CTX_free(context); }

Mac::Mac(std::string_view key) {
  // A new context would look up two algorithms, which costs more than the HMAC itself.
  static const std::unique_ptr<evp_mac_ctx_st, Free> kTemplate(new_sha256_mac());
  context_.reset(EVP_MAC_CTX_dup(kTemplate.get()));
  CHECK(context_ != nullptr &&
        EVP_MAC_init(context_.get(), bytes_of(key), key.size(), nullptr) == 1);
}

Key Mac::of(std::string_view message) const {
  Key tag{};
  size_t length = 0;
  CHECK(EVP_MAC_init(context_.get(), nullptr, 0, nullptr) == 1 &&
        EVP_MAC_update(context_.get(), bytes_of(message), message.size()) == 1 &&
        EVP_MAC_final(context_.get(), tag.data(), &length, tag.size()) == 1);
  return tag;
}

Key derive(std::string_view secret, std::string_view purpose, std::string_view context) {
  CHECK(!secret.empty());
  static const std::unique_ptr<EVP_KDF, decltype(&EVP_KDF_free)> kHkdf(
      EVP_KDF_fetch(nullptr, "HKDF", nullptr), EVP_KDF_free);
  CHECK(kHkdf != nullptr);
  const std::unique_ptr<EVP_KDF_CTX, decltype(&EVP_KDF_CTX_free)> kdf(EVP_KDF_CTX_new(kHkdf.get()),
                                                                      EVP_KDF_CTX_free);
  std::string digest = "SHA256";
  std::string key(secret);
  std::string salt(purpose);
  std::string information(context);
  const std::array parameters = {
      OSSL_PARAM_construct_utf8_string(OSSL_KDF_PARAM_DIGEST, digest.data(), 0),
      octets(OSSL_KDF_PARAM_KEY, key), octets(OSSL_KDF_PARAM_SALT, salt),
      octets(OSSL_KDF_PARAM_INFO, information), OSSL_PARAM_construct_end()};
  Key derived{};
  CHECK(kdf != nullptr &&
        EVP_KDF_derive(kdf.get(), derived.data(), derived.size(), parameters.data()) == 1);
  return derived;
}

}  // namespace dogfs::crypto
