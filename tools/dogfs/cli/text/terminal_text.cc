#include "tools/dogfs/cli/text/terminal_text.h"

#include <fmt/format.h>

#include "core/namespace/api/path.h"

namespace dogfs::tool {
namespace {

// Decodes a well-formed UTF-8 character of two to four bytes.
uint32_t code_point_of(std::string_view character) {
  uint32_t point = static_cast<uint8_t>(character[0]) & (0x7fU >> character.size());
  for (const char byte : character.substr(1))
    point = point << 6U | (static_cast<uint8_t>(byte) & 0x3fU);
  return point;
}

// C1, the characters with Unicode's property Bidi_Control, and U+2028 and U+2029.
bool is_unicode_control(uint32_t point) {
  return point <= 0x9f || point == 0x61c || point == 0x200e || point == 0x200f ||
         (point >= 0x2028 && point <= 0x202e) || (point >= 0x2066 && point <= 0x2069);
}

}  // namespace

std::string terminal_text(std::string_view text, LineBreaks line_breaks) {
  std::string safe;
  safe.reserve(text.size());
  while (!text.empty()) {
    const size_t length = metadata::utf8_length(text);
    const std::string_view character = text.substr(0, length == 0 ? 1 : length);
    text.remove_prefix(character.size());
    const auto byte = static_cast<uint8_t>(character[0]);
    const bool kept_break = byte == '\n' && line_breaks == LineBreaks::kKept;
    if (length == 0 || (byte < 0x20 && !kept_break) || byte == 0x7f)
      safe += fmt::format("\\x{:02x}", byte);
    else if (length > 1 && is_unicode_control(code_point_of(character)))
      safe += fmt::format("\\u{:04x}", code_point_of(character));
    else
      safe += character;
  }
  return safe;
}

}  // namespace dogfs::tool
