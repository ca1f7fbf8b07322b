#include "core/crypto/aead.h"

#include <climits>
#include <cstring>

#include <openssl/evp.h>

#include "core/base/check.h"

namespace dogfs::crypto {

void Aead::Free::operator()(evp_cipher_ctx_st* context) const { EVP_CIPHER_CTX_free(context); }

Aead::Aead(const Key& key) : context_(EVP_CIPHER_CTX_new()) {
  static const std::unique_ptr<EVP_CIPHER, decltype(&EVP_CIPHER_free)> kCipher(
      EVP_CIPHER_fetch(nullptr, "AES-256-GCM", nullptr), EVP_CIPHER_free);
  CHECK(kCipher != nullptr && context_ != nullptr &&
        EVP_CipherInit_ex2(context_.get(), kCipher.get(), key.data(), nullptr, 1, nullptr) == 1);
}

bool Aead::run(bool encrypts, const Nonce& nonce, std::string_view bound, std::string_view in,
               void* out, void* tag) {
  CHECK(in.size() <= INT_MAX && bound.size() <= INT_MAX);
  EVP_CIPHER_CTX* const context = context_.get();
  int length = 0;
  const auto update = [&](void* to, std::string_view from) {
    return from.empty() || EVP_CipherUpdate(context, static_cast<unsigned char*>(to), &length,
                                            bytes_of(from), static_cast<int>(from.size())) == 1;
  };
  CHECK(EVP_CipherInit_ex2(context, nullptr, nullptr, nonce.data(), encrypts ? 1 : 0, nullptr) ==
            1 &&
        update(nullptr, bound) && update(out, in));
  if (!encrypts) CHECK(EVP_CIPHER_CTX_ctrl(context, EVP_CTRL_AEAD_SET_TAG, kTagBytes, tag) == 1);
  unsigned char nothing = 0;  // GCM's final step writes no bytes
  if (EVP_CipherFinal_ex(context, &nothing, &length) != 1) return false;
  return !encrypts || EVP_CIPHER_CTX_ctrl(context, EVP_CTRL_AEAD_GET_TAG, kTagBytes, tag) == 1;
}

void Aead::seal(const Nonce& nonce, std::string_view bound, std::string_view plain, void* out) {
  CHECK(run(true, nonce, bound, plain, out, static_cast<char*>(out) + plain.size()));
}

bool Aead::open(const Nonce& nonce, std::string_view bound, std::string_view sealed, void* out) {
  if (sealed.size() < kTagBytes) return false;
  const size_t length = sealed.size() - kTagBytes;
  std::array<char, kTagBytes> tag{};
  sealed.copy(tag.data(), kTagBytes, length);
  return run(false, nonce, bound, sealed.substr(0, length), out, tag.data());
}

std::string wrap(const Key& key, const Nonce& nonce, std::string_view bound,
                 std::string_view secret) {
  std::string wrapped(kNonceBytes + secret.size() + kTagBytes, '\0');
  std::memcpy(wrapped.data(), nonce.data(), kNonceBytes);
  Aead(key).seal(nonce, bound, secret, &wrapped[kNonceBytes]);
  return wrapped;
}

std::optional<std::string> unwrap(const Key& key, std::string_view bound,
                                  std::string_view wrapped) {
  if (wrapped.size() < kNonceBytes + kTagBytes) return std::nullopt;
  Nonce nonce{};
  std::memcpy(nonce.data(), wrapped.data(), kNonceBytes);
  std::string secret(wrapped.size() - kNonceBytes - kTagBytes, '\0');
  if (!Aead(key).open(nonce, bound, wrapped.substr(kNonceBytes), secret.data()))
    return std::nullopt;
  return secret;
}

}  // namespace dogfs::crypto
