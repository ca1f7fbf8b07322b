#include "tools/dogfs/cli/settings/setting_text.h"

#include <algorithm>
#include <cstdint>

#include "core/base/saved_text.h"

namespace dogfs::tool {
namespace {

constexpr std::string_view kByteOrderMark = "\xef\xbb\xbf";

bool is_invisible_byte(char c) { return static_cast<uint8_t>(c) < ' ' || c == 0x7f; }

bool is_quote_mark(char c) { return c == '"' || c == '\''; }

}  // namespace

std::string_view trimmed_setting(std::string_view text) { return without_padding(text); }

std::string setting_error(std::string_view text) {
  if (text.empty()) return "";
  if (const auto* found = std::ranges::find_if(text, is_invisible_byte); found != text.end())
    return fmt::format("has an invisible character in it, {}; remove the character",
                       *found == '\r' ? std::string("\\r")
                                      : fmt::format("\\x{:02x}", static_cast<uint8_t>(*found)));
  if (text.contains(kByteOrderMark))
    return "has a byte order mark in it; save the file as UTF-8 without the mark";
  if (trimmed_setting(text) != text) return "begins or ends with a blank; remove the blank";
  if (text.contains(" #")) return "has a comment in it; put the comment on a line of its own";
  if (text.size() > 1 && is_quote_mark(text.front()) && text.front() == text.back())
    return "begins and ends with quotes, which would be a part of it; write it without them";
  if (is_quote_mark(text.front()) || text.back() == '"')
    return "has a quote at one end; write it without quotes";
  if (text.starts_with("~/") || text.starts_with('$') || text.contains("${"))
    return "has a ~ or a variable that no shell has expanded; write the value in full";
  return "";
}

std::string visible_setting(std::string_view text) {
  std::string visible(text);
  std::erase_if(visible, is_invisible_byte);
  return visible;
}

std::vector<std::string> list_items(std::string_view text) {
  std::vector<std::string> items;
  for (size_t at = 0; at < text.size();) {
    const size_t end = std::min(text.find_first_of(",; \t\n", at), text.size());
    if (end > at) items.emplace_back(text.substr(at, end - at));
    at = end + 1;
  }
  return items;
}

Result<Address> parse_address_setting(std::string_view text) {
  TRY(address, Address::parse(text));
  const size_t wrong = address.host.find_first_of(" ,;\"'/");
  if (wrong == std::string::npos) return address;
  return fail(Code::kInvalid, "'{}' is not one address: its host contains '{}'; write HOST:PORT",
              text, address.host[wrong]);
}

}  // namespace dogfs::tool
