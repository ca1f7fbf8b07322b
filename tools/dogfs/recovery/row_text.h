#pragma once
// The fields of a line of an export (namespace_text.h): ids, integers, bytes and names of values.
// A reader throws Malformed, or an exception of nlohmann::json.

#include <array>
#include <charconv>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "tools/dogfs/cli/text/entry_text.h"

namespace dogfs::tool::row_text {

using nlohmann::json;

// What a line says and no row can; turned into a Result where lines enter.
struct Malformed {
  std::string what;
  std::string field = "";  // else the one that was read last
};

// A line of the text as its fields are read, one after the other.
class Line {
 public:
  explicit Line(const json& object) : object_(object) {}

  const json& at(const char* field) const {
    read_ = field;
    const auto found = object_.find(field);
    if (found == object_.end()) throw Malformed{"is missing"};
    return *found;
  }
  bool contains(const char* field) const {
    read_ = field;
    return object_.contains(field);
  }
  template <class T>
  T value(const char* field, const T& otherwise) const {
    return contains(field) ? at(field).get<T>() : otherwise;
  }
  // The field that was read last.
  const std::string& read() const { return read_; }

 private:
  const json& object_;
  mutable std::string read_;
};

template <class Id>
std::string hex(Id id) {
  return fmt::format("{:016x}", id.value);
}

inline uint64_t number_of(const std::string& text) {
  uint64_t value = 0;
  const char* const end = text.data() + text.size();
  const auto read = std::from_chars(text.data(), end, value, 16);
  if (read.ec != std::errc() || read.ptr != end)
    throw Malformed{'"' + text + "\" is no id of hexadecimal digits"};
  return value;
}

// get<T>() alone would cut what does not fit.
template <class T>
T integer(const json& value) {
  if (value.is_number_unsigned() && std::in_range<T>(value.get<uint64_t>())) return value.get<T>();
  if (value.is_number_integer() && !value.is_number_unsigned() &&
      std::in_range<T>(value.get<int64_t>()))
    return value.get<T>();
  throw Malformed{value.dump(-1, ' ', false, json::error_handler_t::replace) +
                  " is no integer that it can have"};
}

template <class Id, class Object>
Id id_at(const Object& line, const char* key) {
  return Id(number_of(line.at(key).template get<std::string>()));
}

inline json bytes_to_json(const std::string& bytes) {
  if (is_utf8(bytes)) return bytes;
  std::string digits;
  for (const char c : bytes) digits += fmt::format("{:02x}", static_cast<uint8_t>(c));
  return {{"hex", digits}};
}

inline std::string bytes_of(const json& value) {
  if (value.is_string()) return value.get<std::string>();
  const auto digits = value.at("hex").get<std::string>();
  if (digits.size() % 2 != 0) throw Malformed{"\"hex\" has an odd number of digits"};
  std::string out;
  for (size_t i = 0; i < digits.size(); i += 2)
    out += static_cast<char>(number_of(digits.substr(i, 2)));
  return out;
}

template <class Enum, size_t kCount>
Enum name_of(const json& value, const std::array<std::string_view, kCount>& names) {
  const auto name = value.get<std::string>();
  for (size_t i = 0; i < kCount; ++i)
    if (!name.empty() && names[i] == name) return static_cast<Enum>(i);
  throw Malformed{"there is no \"" + name + "\""};
}

template <class T, class Object>
std::optional<T> optional_at(const Object& line, const char* key) {
  if (!line.contains(key)) return std::nullopt;
  return integer<T>(line.at(key));
}

}  // namespace dogfs::tool::row_text
