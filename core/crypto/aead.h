#pragma once
// AES-256-GCM. A nonce must never be used twice with one key, and plaintext that fails
// authentication must never be revealed.

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "core/crypto/key.h"

struct evp_cipher_ctx_st;

namespace dogfs::crypto {

inline constexpr size_t kNonceBytes = 12;
inline constexpr size_t kTagBytes = 16;
using Nonce = std::array<uint8_t, kNonceBytes>;

// An AES-GCM cipher that reuses its key schedule across messages. One thread at a time.
class Aead {
 public:
  explicit Aead(const Key& key);

  // Writes the cipher text and then the tag to `out`: plain.size() + kTagBytes bytes. `bound` is
  // authenticated and not stored. `out` may be where `plain` is.
  void seal(const Nonce& nonce, std::string_view bound, std::string_view plain, void* out);
  // Decrypts sealed.size() - kTagBytes bytes into `out`. Returns false if authentication fails;
  // `out` must then not be used.
  [[nodiscard]] bool open(const Nonce& nonce, std::string_view bound, std::string_view sealed,
                          void* out);

 private:
  struct Free {
    void operator()(evp_cipher_ctx_st* context) const;
  };
  bool run(bool encrypts, const Nonce& nonce, std::string_view bound, std::string_view in,
           void* out, void* tag);

  std::unique_ptr<evp_cipher_ctx_st, Free> context_;
};

// Encrypts a short secret under `key`. Returns the nonce, the ciphertext and the tag.
std::string wrap(const Key& key, const Nonce& nonce, std::string_view bound,
                 std::string_view secret);
// Returns nothing if the key or `bound` is wrong, or if the bytes were altered.
std::optional<std::string> unwrap(const Key& key, std::string_view bound, std::string_view wrapped);

}  // namespace dogfs::crypto
