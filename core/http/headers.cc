#include "core/http/headers.h"

#include <algorithm>
#include <charconv>

namespace dogfs::http {

std::string lower_case(std::string_view text) {
  std::string out(text);
  for (char& c : out)
    if (c >= 'A' && c <= 'Z') c = static_cast<char>(c - 'A' + 'a');
  return out;
}

std::string_view trimmed(std::string_view text) {
  const size_t first = text.find_first_not_of(" \t");
  if (first == text.npos) return {};
  return text.substr(first, text.find_last_not_of(" \t") - first + 1);
}

bool is_token(std::string_view text) {
  constexpr std::string_view kSigns = "!#$%&'*+-.^_`|~";
  return !text.empty() && std::ranges::all_of(text, [&](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
           kSigns.contains(c);
  });
}

std::vector<std::string_view> list_items(std::string_view list) {
  std::vector<std::string_view> items;
  bool quoted = false;
  for (size_t begin = 0, end = 0; end <= list.size(); ++end) {
    if (end < list.size() && list[end] == '"') quoted = !quoted;
    if (end < list.size() && (quoted || list[end] != ',')) continue;
    if (const auto item = trimmed(list.substr(begin, end - begin)); !item.empty())
      items.push_back(item);
    begin = end + 1;
  }
  return items;
}

void Headers::add(std::string_view name, std::string_view value) {
  std::string clean(value);
  for (char& c : clean) {
    const auto byte = static_cast<unsigned char>(c);
    if ((byte < 0x20 && c != '\t') || byte == 0x7f) c = ' ';
  }
  headers_.push_back({lower_case(name), std::move(clean)});
}

void Headers::set(std::string_view name, std::string_view value) {
  const std::string key = lower_case(name);
  std::erase_if(headers_, [&](const Header& header) { return header.name == key; });
  add(key, value);
}

std::optional<std::string_view> Headers::find(std::string_view name) const {
  const auto found = std::ranges::find(headers_, name, &Header::name);
  if (found == headers_.end()) return std::nullopt;
  return found->value;
}

std::optional<int64_t> parse_integer(std::string_view text) {
  text = trimmed(text);
  int64_t value = 0;
  const char* end = text.data() + text.size();
  const auto read = std::from_chars(text.data(), end, value);
  if (read.ec != std::errc() || read.ptr != end) return std::nullopt;
  return value;
}

}  // namespace dogfs::http
