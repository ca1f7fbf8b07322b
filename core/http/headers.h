#pragma once
// Headers of a message in their order. Names are compared without case, as RFC 9110 has it, and are
// kept in lower case. A plain value.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace dogfs::http {

struct Header {
  std::string name;  // in lower case
  std::string value;
  bool operator==(const Header&) const = default;
};

std::string lower_case(std::string_view text);
// Strips leading and trailing spaces and tabs.
std::string_view trimmed(std::string_view text);
// Whether the text can be the name of a header (RFC 9110, 5.6.2).
bool is_token(std::string_view text);
// Parses the whole text as a decimal number. Surrounding spaces are allowed.
std::optional<int64_t> parse_integer(std::string_view text);
// The items of a comma-separated list, trimmed, without empty items (RFC 9110, 5.6.1). A comma
// between double quotes does not separate.
std::vector<std::string_view> list_items(std::string_view list);

// The most headers in one request. The limit also bounds lists that name or become headers, whose
// readers compare each item with each header.
inline constexpr size_t kHeadersMax = 512;

class Headers {
 public:
  // Replaces control characters in the value with spaces, so that it cannot end its line. The name
  // is not checked here; the message writer omits names that are not tokens.
  void add(std::string_view name, std::string_view value);
  // Replaces all headers of that name.
  void set(std::string_view name, std::string_view value);

  // Returns the value of the first header called `name`, which must be in lower case.
  std::optional<std::string_view> find(std::string_view name) const;
  // Returns an empty string if the header is absent.
  std::string_view get(std::string_view name) const { return find(name).value_or(""); }
  bool has(std::string_view name) const { return find(name).has_value(); }

  auto begin() const { return headers_.begin(); }
  auto end() const { return headers_.end(); }
  size_t size() const { return headers_.size(); }

 private:
  std::vector<Header> headers_;
};

}  // namespace dogfs::http
