#pragma once
// Key: 32 bytes of key material, secret or public, and the small functions that all users need.
// Plain values and pure functions.

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace dogfs::crypto {

inline constexpr size_t kKeyBytes = 32;
using Key = std::array<uint8_t, kKeyBytes>;

inline std::string_view view(const Key& key) {
  return {reinterpret_cast<const char*>(key.data()), key.size()};
}
// Returns nothing unless the input has exactly kKeyBytes bytes.
std::optional<Key> key_from(std::string_view bytes);

// Compares in constant time, regardless of where the inputs differ.
bool same(std::string_view a, std::string_view b);

// Writes lower-case digits.
std::string to_hex(std::string_view bytes);
// Accepts upper-case and lower-case digits.
std::optional<std::string> from_hex(std::string_view text);

// Never returns null, because OpenSSL often takes a null pointer as "keep the previous value".
inline const unsigned char* bytes_of(std::string_view text) {
  return reinterpret_cast<const unsigned char*>(text.empty() ? "" : text.data());
}

}  // namespace dogfs::crypto
