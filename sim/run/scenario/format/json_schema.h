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
  std::string path;      // for example "$.faults[2].for"
  std::string expected;  // for example "a duration such as \"10s\""
  std::string found;
  std::string hint = {};  // for example "did you mean \"for\"?"
  // Returns text like "$.faults[2].for: expected a duration such as \"10s\", found 5"
  std::string text() const;
};

// Returns a hint like 'did you mean "kill"?', ignoring case. Empty if no word is similar.
std::string did_you_mean(std::string_view typed, const std::vector<std::string>& words);

// Returns the first place where `value` violates `schema`. For a oneOf, it checks the alternative
// whose required members are all present.
std::optional<Mismatch> find_mismatch(const nlohmann::json& value, const nlohmann::json& schema);

}  // namespace dogfs::sim
