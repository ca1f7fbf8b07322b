#pragma once
// Writes a value as JSON by the function that names its members (fields.h). The caller includes the
// JSON library, which this header only declares. Pure.

#include <algorithm>
#include <initializer_list>
#include <string_view>

#include <nlohmann/json_fwd.hpp>

#include "sim/run/scenario/format/fields.h"

namespace dogfs::sim {

template <class T>
using Members = void (*)(Fields, T&);

// Converts `value` to JSON, with only the members that are `required` or differ from `usual`.
template <class T, class Json = nlohmann::ordered_json>
Json written(Members<T> members, T value, std::initializer_list<std::string_view> required,
             T usual = {}) {
  Json all = Json::object();
  Json defaults = all;
  Json kept = all;
  members(Fields::writing(all), value);
  members(Fields::writing(defaults), usual);
  for (const auto& [name, member] : all.items())
    if (std::ranges::count(required, name) > 0 || defaults[name] != member) kept[name] = member;
  return kept;
}

}  // namespace dogfs::sim
