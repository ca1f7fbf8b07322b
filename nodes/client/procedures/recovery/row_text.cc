#include "nodes/client/procedures/recovery/row_text.h"

#include <charconv>
#include <utility>

#include <nlohmann/json.hpp>

#include "core/namespace/api/path.h"

namespace dogfs::procedures::row_text {

const json& Line::at(const char* field) const {
  read_ = field;
  const auto found = object_.find(field);
  if (found == object_.end()) throw Malformed{"is missing"};
  return *found;
}

bool Line::contains(const char* field) const {
  read_ = field;
  return object_.contains(field);
}

uint64_t number_of(const std::string& text) {
  uint64_t value = 0;
  const char* const end = text.data() + text.size();
  const auto read = std::from_chars(text.data(), end, value, 16);
  if (read.ec != std::errc() || read.ptr != end)
    throw Malformed{'"' + text + "\" is no id of hexadecimal digits"};
  return value;
}

uint64_t integer_within(const json& value, int64_t least, uint64_t most) {
  if (value.is_number_unsigned()) {
    if (value.get<uint64_t>() <= most) return value.get<uint64_t>();
  } else if (value.is_number_integer()) {
    const auto number = value.get<int64_t>();
    if (number >= least && std::cmp_less_equal(number, most)) return static_cast<uint64_t>(number);
  }
  throw Malformed{value.dump(-1, ' ', false, json::error_handler_t::replace) +
                  " is no integer that it can have"};
}

json bytes_to_json(const std::string& bytes) {
  if (metadata::is_utf8(bytes)) return bytes;
  std::string digits;
  for (const char c : bytes) digits += fmt::format("{:02x}", static_cast<uint8_t>(c));
  return {{"hex", digits}};
}

std::string bytes_of(const json& value) {
  if (value.is_string()) return value.get<std::string>();
  const auto digits = value.at("hex").get<std::string>();
  if (digits.size() % 2 != 0) throw Malformed{"\"hex\" has an odd number of digits"};
  std::string out;
  for (size_t i = 0; i < digits.size(); i += 2)
    out += static_cast<char>(number_of(digits.substr(i, 2)));
  return out;
}

size_t index_of_name(const json& value, std::span<const std::string_view> names) {
  const auto name = value.get<std::string>();
  for (size_t i = 0; i < names.size(); ++i)
    if (!name.empty() && names[i] == name) return i;
  throw Malformed{"there is no \"" + name + "\""};
}

}  // namespace dogfs::procedures::row_text
