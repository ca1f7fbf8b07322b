#pragma once
// Percent-encoding of RFC 3986, and the query of a URL. Plain functions; they return nothing for
// malformed input.

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace dogfs::http {

// Escapes every byte except letters, digits, "-._~" and, with `keep_slashes`, "/".
std::string percent_encode(std::string_view text, bool keep_slashes = false);
// Returns nothing if a % is not followed by two hexadecimal digits. In a query a + is a space.
std::optional<std::string> percent_decode(std::string_view text, bool in_query = false);

// The decoded parameters of a URL, in order: "a=1&b" is {"a", "1"}, {"b", ""}.
using Query = std::vector<std::pair<std::string, std::string>>;
std::optional<Query> parse_query(std::string_view text);
// Returns the value of the first parameter called `name`.
std::optional<std::string_view> find(const Query& query, std::string_view name);

}  // namespace dogfs::http
