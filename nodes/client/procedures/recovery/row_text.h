#pragma once
// The fields of a line of an export (namespace_text.h): ids, integers, bytes and names of values.
// A reader throws Malformed, or an exception of nlohmann::json.

#include <array>
#include <cstdint>
#include <limits>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include <fmt/format.h>
#include <nlohmann/json_fwd.hpp>

namespace dogfs::procedures::row_text {

using nlohmann::json;

// Thrown for a line that describes no valid row. The entry points convert it to a Result.
struct Malformed {
  std::string what;
  std::string field = "";  // the faulty field; if empty, the field that was read last
};

// One JSON line of an export. It remembers the last field read, for error messages.
class Line {
 public:
  explicit Line(const json& object) : object_(object) {}

  const json& at(const char* field) const;
  bool contains(const char* field) const;
  // The `Json` parameter delays instantiation until nlohmann::json is a complete type.
  template <class T, class Json = json>
  T value(const char* field, const T& otherwise) const {
    return contains(field) ? static_cast<const Json&>(at(field)).template get<T>() : otherwise;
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

uint64_t number_of(const std::string& text);

template <class Id, class Object>
Id id_at(const Object& line, const char* key) {
  return Id(number_of(line.at(key).template get<std::string>()));
}

// Reads an integer in [least, most], or throws. A negative result is returned in two's complement.
uint64_t integer_within(const json& value, int64_t least, uint64_t most);

// Checks the range, because get<T>() alone would silently truncate the value.
template <class T>
T integer(const json& value) {
  using Limits = std::numeric_limits<T>;
  return static_cast<T>(integer_within(value, Limits::min(), Limits::max()));
}

template <class T, class Object>
std::optional<T> optional_at(const Object& line, const char* key) {
  if (!line.contains(key)) return std::nullopt;
  return integer<T>(line.at(key));
}

json bytes_to_json(const std::string& bytes);
std::string bytes_of(const json& value);

size_t index_of_name(const json& value, std::span<const std::string_view> names);

template <class Enum, size_t kCount>
Enum name_of(const json& value, const std::array<std::string_view, kCount>& names) {
  return static_cast<Enum>(index_of_name(value, names));
}

}  // namespace dogfs::procedures::row_text
