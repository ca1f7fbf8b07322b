#include "core/crypto/key.h"

#include <charconv>
#include <cstring>

#include <openssl/crypto.h>

namespace dogfs::crypto {

std::optional<Key> key_from(std::string_view bytes) {
  if (bytes.size() != kKeyBytes) return std::nullopt;
  Key key{};
  std::memcpy(key.data(), bytes.data(), kKeyBytes);
  return key;
}

bool same(std::string_view a, std::string_view b) {
  return a.size() == b.size() && CRYPTO_memcmp(bytes_of(a), bytes_of(b), a.size()) == 0;
}

std::string to_hex(std::string_view bytes) {
  constexpr std::string_view kDigits = "0123456789abcdef";
  std::string text;
  text.reserve(2 * bytes.size());
  for (const char byte : bytes) {
    text += kDigits[static_cast<uint8_t>(byte) >> 4U];
    text += kDigits[static_cast<uint8_t>(byte) & 15U];
  }
  return text;
}

std::optional<std::string> from_hex(std::string_view text) {
  if (text.size() % 2 != 0) return std::nullopt;
  std::string bytes;
  for (size_t i = 0; i < text.size(); i += 2) {
    uint8_t byte = 0;
    const char* const end = &text[i] + 2;
    if (std::from_chars(&text[i], end, byte, 16).ptr != end) return std::nullopt;
    bytes += static_cast<char>(byte);
  }
  return bytes;
}

}  // namespace dogfs::crypto
