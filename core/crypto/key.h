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
// Nothing unless there are kKeyBytes bytes.
std::optional<Key> key_from(std::string_view bytes);

// Takes the same time wherever the two differ.
bool same(std::string_view a, std::string_view b);

// In lower case.
std::string to_hex(std::string_view bytes);
// Takes either case.
std::optional<std::string> from_hex(std::string_view text);

// For OpenSSL, to which a null pointer often means "as before".
inline const unsigned char* bytes_of(std::string_view text) {
  return reinterpret_cast<const unsigned char*>(text.empty() ? "" : text.data());
}

}  // namespace dogfs::crypto
