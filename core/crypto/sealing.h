#pragma once
// Encryption of a short secret for the holder of an Ed25519 key, by somebody who knows only its
// public half: X25519 with a key that is used once, then HKDF and AES-256-GCM. The recipient's key
// is carried over to Curve25519 by the map in RFC 7748, section 4.1. Pure functions.

#include <optional>
#include <string>
#include <string_view>

#include "core/crypto/key.h"

namespace dogfs::crypto {

// `ephemeral` comes from Env::secret_key(). `bound` is authenticated and not stored. Returns
// nothing if `recipient` is not a usable key.
std::optional<std::string> encrypt_for_recipient(const Key& recipient, const Key& ephemeral,
                                                 std::string_view bound, std::string_view secret);
// Returns nothing if the recipient or `bound` is wrong, or if the bytes were altered.
std::optional<std::string> unseal(const Key& seed, std::string_view bound, std::string_view sealed);

}  // namespace dogfs::crypto
