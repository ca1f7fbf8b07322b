#pragma once
// The condition keys that access policies may use. A key is listed only if the gateway supplies it,
// or if it is truly absent from every request that the gateway serves: a Deny with any other key
// would be stored and never hold. Plain functions.

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

namespace dogfs::s3 {

inline constexpr std::string_view kExistingTagKey = "s3:existingobjecttag/";

enum class KeyType : uint8_t { kText, kTexts, kNumber, kDate, kBool, kAddress };
// The kinds of requests for which a condition key can have a value.
enum class KeyScope : uint8_t { kAll, kListings, kObjects, kChanges };

struct ConditionKey {
  std::string_view name;  // in lower case; the name of a tag follows a final slash
  KeyType type = KeyType::kText;
  KeyScope scope = KeyScope::kAll;
  // A condition with fixed values of this key makes a statement non-public.
  bool limits_public = false;
};

std::span<const ConditionKey> condition_keys();
// Converts a key to lower case, up to a slash: the name of a tag is case-sensitive.
std::string policy_key(std::string_view spelled);
// Looks up a condition key that policy_key() has normalised. Returns null if it is unsupported.
const ConditionKey* find_condition_key(std::string_view key);

}  // namespace dogfs::s3
