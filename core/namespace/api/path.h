#pragma once
// Validates paths and names from users and from the network, and quotes them safely in messages.
//
// A path is absolute and normal: "/" or "/name/name", without empty names, "." or "..", without a
// slash at the end. A name is UTF-8 of 1 to 255 bytes without NUL and '/'.

#include <string>
#include <string_view>
#include <vector>

#include "core/base/error.h"

namespace dogfs::metadata {

// Splits a path into its components, as views into `path`; none for "/". kInvalid with the reason,
// kTooLarge over kPathBytesMax, kPathDepthMax or kNameBytesMax.
Result<std::vector<std::string_view>> parse_path(std::string_view path);
Result<> check_name(std::string_view name);

// Quotes and shortens the text, and replaces control characters and invalid UTF-8, so that it is
// safe in a message that may reach a terminal.
std::string shown(std::string_view text);

// The length of the well-formed UTF-8 character at the front (RFC 3629), or 0.
size_t utf8_length(std::string_view text);
bool is_utf8(std::string_view text);

}  // namespace dogfs::metadata
