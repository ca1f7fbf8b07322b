#pragma once
// Percent-encoding of RFC 3986, and the query of an address. Plain functions; what is not well
// formed gives nothing.

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace dogfs::http {

// All but letters, digits and "-._~" as "%2F"; slashes stay if told so.
std::string percent_encode(std::string_view text, bool keep_slashes = false);
// Nothing when a % is not followed by two hexadecimal digits. In a query a + is a space.
std::optional<std::string> percent_decode(std::string_view text, bool in_query = false);

// "a=1&b" as {"a", "1"}, {"b", ""}, decoded, in order.
using Query = std::vector<std::pair<std::string, std::string>>;
std::optional<Query> parse_query(std::string_view text);
// The value of the first of that name.
std::optional<std::string_view> find(const Query& query, std::string_view name);

}  // namespace dogfs::http
