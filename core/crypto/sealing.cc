#include "core/crypto/sealing.h"

#include <array>

#include <openssl/bn.h>
#include <openssl/err.h>
#include <openssl/evp.h>

#include "core/base/check.h"
#include "core/crypto/aead.h"
#include "core/crypto/mac.h"
#include "core/crypto/signing.h"

namespace dogfs::crypto {
namespace {

// Maps an Ed25519 public key to X25519: u = (1 + y) / (1 - y) mod 2^255 - 19. Nothing is secret.
std::optional<Key> montgomery_form(Key edwards) {
  constexpr int kLength = kKeyBytes;
  edwards.back() &= 0x7fU;  // clear the sign bit of x, which leaves y
  const std::unique_ptr<BN_CTX, decltype(&BN_CTX_free)> owner(BN_CTX_new(), BN_CTX_free);
  BN_CTX* const context = owner.get();
  CHECK(context != nullptr);
  BN_CTX_start(context);
  BIGNUM* const prime = BN_CTX_get(context);
  BIGNUM* const y = BN_CTX_get(context);
  BIGNUM* const sum = BN_CTX_get(context);
  BIGNUM* const difference = BN_CTX_get(context);
  BIGNUM* const u = BN_CTX_get(context);
  CHECK(u != nullptr && BN_set_bit(prime, 255) == 1 && BN_sub_word(prime, 19) == 1 &&
        BN_lebin2bn(edwards.data(), kLength, y) != nullptr &&
        BN_mod_add(sum, BN_value_one(), y, prime, context) == 1 &&
        BN_mod_sub(difference, BN_value_one(), y, prime, context) == 1);
  Key out{};
  const bool mapped = BN_mod_inverse(u, difference, prime, context) != nullptr &&
                      BN_mod_mul(u, u, sum, prime, context) == 1 &&
                      BN_bn2lebinpad(u, out.data(), kLength) == kLength;
  BN_CTX_end(context);
  ERR_clear_error();  // a leftover error would be blamed on this thread's next TLS call
  return mapped ? std::optional(out) : std::nullopt;
}

// The shared secret of two Ed25519 keys. A seed's scalar is the first half of its SHA-512
// (RFC 8032, section 5.1.5). OpenSSL refuses a peer of small order.
std::optional<Key> agreed_secret(const Key& seed, const Key& other) {
  const auto point = montgomery_form(other);
  if (!point) return std::nullopt;
  std::array<uint8_t, EVP_MAX_MD_SIZE> scalar{};
  CHECK(EVP_Digest(seed.data(), seed.size(), scalar.data(), nullptr, EVP_sha512(), nullptr) == 1);
  const OpenSslKey own(
      EVP_PKEY_new_raw_private_key(EVP_PKEY_X25519, nullptr, scalar.data(), kKeyBytes));
  const OpenSslKey peer(
      EVP_PKEY_new_raw_public_key(EVP_PKEY_X25519, nullptr, point->data(), kKeyBytes));
  CHECK(own != nullptr && peer != nullptr);
  const std::unique_ptr<EVP_PKEY_CTX, decltype(&EVP_PKEY_CTX_free)> context(
      EVP_PKEY_CTX_new(own.get(), nullptr), EVP_PKEY_CTX_free);
  CHECK(context != nullptr && EVP_PKEY_derive_init(context.get()) == 1);
  Key shared{};
  size_t length = shared.size();
  const bool agreed = EVP_PKEY_derive_set_peer(context.get(), peer.get()) == 1 &&
                      EVP_PKEY_derive(context.get(), shared.data(), &length) == 1;
  ERR_clear_error();
  return agreed ? std::optional(shared) : std::nullopt;
}

// The key encrypts one secret and no other, so the nonce may be zero.
Key key_of_seal(const Key& shared, const Key& sender, const Key& recipient) {
  return derive(view(shared), "DogFS sealed secret",
                std::string(view(sender)).append(view(recipient)));
}

}  // namespace

std::optional<std::string> encrypt_for_recipient(const Key& recipient, const Key& ephemeral,
                                                 std::string_view bound, std::string_view secret) {
  const auto shared = agreed_secret(ephemeral, recipient);
  if (!shared) return std::nullopt;
  const Key sender = public_key(ephemeral);
  return std::string(view(sender)) +
         wrap(key_of_seal(*shared, sender, recipient), {}, bound, secret);
}

std::optional<std::string> unseal(const Key& seed, std::string_view bound,
                                  std::string_view sealed) {
  const auto sender = key_from(sealed.substr(0, kKeyBytes));
  const auto shared = sender ? agreed_secret(seed, *sender) : std::nullopt;
  if (!shared) return std::nullopt;
  return unwrap(key_of_seal(*shared, *sender, public_key(seed)), bound, sealed.substr(kKeyBytes));
}

}  // namespace dogfs::crypto
