#pragma once
// The model of conditions in access policies, according to the user guide of AWS IAM, "Condition
// operators" and "Single-valued vs. multivalued context keys". Pure.

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace dogfs::sim::model {

enum class ConditionKey : uint8_t {
  kExistingTag,
  kRequestTag,
  kListPrefix,
  kUserName,
  // The model of a bucket does not follow the rest, so only direct trials have them.
  kTagKeys,  // has any number of values
  kMaxKeys,
  kEpochTime,
  kSourceIp,  // values are addresses 10.0.x.y, and ranges of them
  kSecureTransport,
};
// As a policy spells it.
std::string_view name_of(ConditionKey key);

enum class Comparison : uint8_t {
  kEquals,
  kEqualsIgnoreCase,
  kLike,
  kLessThan,
  kLessThanEquals,
  kGreaterThan,
  kGreaterThanEquals,
  kNull,  // "true": the request lacks the key
};

struct Condition {
  enum class Quantifier : uint8_t { kNone, kAnyValue, kAllValues };

  ConditionKey key = ConditionKey::kUserName;
  Comparison comparison = Comparison::kEquals;
  std::vector<std::string> values;  // one of them must match
  bool negated = false;             // none of them may match
  bool if_exists = false;
  Quantifier quantifier = Quantifier::kNone;

  // Such as "ForAnyValue:StringNotLikeIfExists".
  std::string operator_name() const;
  // `facts`: the request's values of the key.
  bool holds(const std::vector<std::string>& facts) const;
};

// In `pattern`, a star stands for any text and a question mark for any byte.
bool fits_wildcards(std::string_view pattern, std::string_view text);

}  // namespace dogfs::sim::model
