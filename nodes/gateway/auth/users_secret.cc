#include "nodes/gateway/auth/users_secret.h"

#include <memory>

#include <openssl/evp.h>

#include "core/base/check.h"
#include "core/s3/digest.h"

namespace dogfs::nodes {
namespace {

constexpr size_t kNonceBytes = 12;
constexpr size_t kSealBytes = 16;
constexpr size_t kSecretLetters = 40;

struct FreeCipher {
  void operator()(EVP_CIPHER_CTX* context) const { EVP_CIPHER_CTX_free(context); }
};
using Cipher = std::unique_ptr<EVP_CIPHER_CTX, FreeCipher>;

const unsigned char* raw(std::string_view text) {
  return reinterpret_cast<const unsigned char*>(text.data());
}
unsigned char* raw(std::string& text) { return reinterpret_cast<unsigned char*>(text.data()); }

std::string wrapping_key(std::string_view root_secret) {
  return s3::hmac_sha256(root_secret, "dogfs: to wrap secrets of users");
}

Cipher cipher(std::string_view key, std::string_view nonce, std::string_view owner, int wraps) {
  Cipher out(EVP_CIPHER_CTX_new());
  int length = 0;
  CHECK(out != nullptr &&
        EVP_CipherInit_ex(out.get(), EVP_aes_256_gcm(), nullptr, raw(key), raw(nonce), wraps) == 1);
  CHECK(EVP_CipherUpdate(out.get(), nullptr, &length, raw(owner), static_cast<int>(owner.size())) ==
        1);
  return out;
}

}  // namespace

// The nonce comes from what is wrapped: two that differ never have the same one, and no source of
// randomness has to be trusted.
std::string wrap_secret(std::string_view root_secret, std::string_view owner,
                        std::string_view secret) {
  const std::string key = wrapping_key(root_secret);
  std::string named(owner);
  named += '\0';
  std::string out = s3::hmac_sha256(key, named.append(secret)).substr(0, kNonceBytes);
  const Cipher context = cipher(key, out, owner, 1);
  std::string hidden(secret.size(), '\0');
  std::string seal(kSealBytes, '\0');
  int length = 0;
  CHECK(EVP_CipherUpdate(context.get(), raw(hidden), &length, raw(secret),
                         static_cast<int>(secret.size())) == 1);
  CHECK(EVP_CipherFinal_ex(context.get(), raw(seal), &length) == 1);
  CHECK(EVP_CIPHER_CTX_ctrl(context.get(), EVP_CTRL_GCM_GET_TAG, kSealBytes, seal.data()) == 1);
  return s3::to_base64(out + hidden + seal);
}

std::optional<std::string> unwrap_secret(std::string_view root_secret, std::string_view owner,
                                         std::string_view wrapped) {
  const auto bytes = s3::from_base64(wrapped);
  if (!bytes || bytes->size() < kNonceBytes + kSealBytes) return std::nullopt;
  const std::string key = wrapping_key(root_secret);
  const Cipher context = cipher(key, std::string_view(*bytes).substr(0, kNonceBytes), owner, 0);
  const std::string_view hidden =
      std::string_view(*bytes).substr(kNonceBytes, bytes->size() - kNonceBytes - kSealBytes);
  std::string seal = bytes->substr(bytes->size() - kSealBytes);
  std::string out(hidden.size(), '\0');
  int length = 0;
  CHECK(EVP_CipherUpdate(context.get(), raw(out), &length, raw(hidden),
                         static_cast<int>(hidden.size())) == 1);
  CHECK(EVP_CIPHER_CTX_ctrl(context.get(), EVP_CTRL_GCM_SET_TAG, kSealBytes, seal.data()) == 1);
  if (EVP_CipherFinal_ex(context.get(), raw(seal), &length) != 1) return std::nullopt;
  return out;
}

std::string make_secret(std::string_view root_secret, std::string_view number) {
  const std::string key = s3::hmac_sha256(root_secret, "dogfs: to make secrets of users");
  std::string out = s3::to_base64(s3::hmac_sha256(key, number)).substr(0, kSecretLetters);
  for (char& c : out) {
    if (c == '+') c = '-';
    if (c == '/') c = '_';
  }
  return out;
}

}  // namespace dogfs::nodes
