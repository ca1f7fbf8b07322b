#pragma once
// The part of JSON Schema (draft 7) that scenarios/schema.json uses: type, enum, pattern, minimum,
// maximum, minLength, minItems, maxItems, minProperties, items, properties, required,
// additionalProperties (false), oneOf and $ref to definitions. Says where a value fails and, in the
// words of the nearest description, what was expected there.

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <nlohmann/json_fwd.hpp>

namespace dogfs::sim {

struct Mismatch {
  std::string path;      // "$.faults[2].for"
  std::string expected;  // "a duration such as \"10s\""
  std::string found;
  std::string hint = {};  // "did you mean \"for\"?"
  // "$.faults[2].for: expected a duration such as \"10s\", found 5"
  std::string text() const;
};

// 'did you mean "kill"?', whatever the case of `typed`. Empty if no word is near.
std::string did_you_mean(std::string_view typed, const std::vector<std::string>& words);

// The first place where `value` is not what `schema` demands. Of the alternatives of a oneOf, the
// one whose required members are all there is meant.
std::optional<Mismatch> find_mismatch(const nlohmann::json& value, const nlohmann::json& schema);

}  // namespace dogfs::sim
