#pragma once
// The text of a setting, whether it comes from a flag, a variable or a file. Editors and files of
// variables add characters that the user did not mean: line ends of Windows, a byte order mark,
// quotes, a comment. These functions find them. Pure.

#include <string>
#include <string_view>
#include <vector>

#include "core/base/error.h"
#include "core/env/network.h"

namespace dogfs::tool {

// Strips blanks, line ends, no-break spaces and byte order marks at either end.
std::string_view trimmed_setting(std::string_view text);

// Why the text is probably not the intended value, and what to do, as the rest of a sentence about
// it: "begins and ends with quotes, ...". Empty if nothing is wrong.
std::string setting_error(std::string_view text);

// The text without control characters, for a message.
std::string visible_setting(std::string_view text);

// The items of a list that is separated by commas, semicolons or blanks. No item is empty.
std::vector<std::string> list_items(std::string_view text);

// As Address::parse, but a host with a separator, a quote or a slash is kInvalid too.
Result<Address> parse_address_setting(std::string_view text);

}  // namespace dogfs::tool
