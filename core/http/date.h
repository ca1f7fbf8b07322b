#pragma once
// Times as text, all in UTC, by seconds since 1970, in the forms that HTTP and S3 use. Plain
// functions, without locale or time zone.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace dogfs::http {

// "Sun, 06 Nov 1994 08:49:37 GMT" (RFC 9110, section 5.6.7).
std::string http_date(int64_t seconds);
std::optional<int64_t> parse_http_date(std::string_view text);

// "1994-11-06T08:49:37.000Z", as in the XML of S3.
std::string iso_date(int64_t seconds, int milliseconds = 0);
// The fraction of a second is optional, and may have any number of digits.
std::optional<int64_t> parse_iso_date(std::string_view text);

// "19941106T084937Z", as in signatures.
std::string compact_date(int64_t seconds);
std::optional<int64_t> parse_compact_date(std::string_view text);

}  // namespace dogfs::http
