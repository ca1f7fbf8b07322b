#pragma once
// PolicyCondition: one line of a statement's Condition: an operator, a condition key, and the
// values that the key is compared with. A plain value.
//
//   "IpAddress": {"aws:SourceIp": ["10.0.0.0/8", "192.0.2.7"]}

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/s3/error.h"
#include "core/s3/policy/policy_address.h"
#include "core/s3/policy/policy_keys.h"
#include "core/s3/policy/policy_pattern.h"

namespace dogfs::s3 {

class PolicyCondition {
 public:
  // read() and add_value() fail with kMalformedPolicy for a comparison that cannot be enforced. The
  // message is worded to follow the name of the condition or value.
  static Result<PolicyCondition> read(std::string_view comparison, std::string_view key);
  // Adds a value to compare with. `pattern` must be `text`, parsed as pattern_kind().
  Result<> add_value(const std::string& text, PolicyPattern pattern);
  PolicyPattern::Kind pattern_kind() const;

  Match holds(PolicyEvaluation& evaluation) const;
  const ConditionKey& key() const { return *definition_; }
  // Whether the condition fails for a request that lacks its key.
  bool needs_key() const;
  // Whether the condition holds only for fixed callers or networks (S3's user guide, "The meaning
  // of public").
  bool restricts_public_access() const;

 private:
  enum class Operand : uint8_t { kText, kAnyCase, kLike, kNumber, kDate, kBool, kAddress, kNull };
  enum class Order : uint8_t { kEqual, kLess, kLessOrEqual, kGreater, kGreaterOrEqual };
  enum class Quantifier : uint8_t { kNone, kAnyValue, kAllValues };
  struct Operator {
    std::string_view name;
    Operand operand;
    Order order = Order::kEqual;
    bool negated = false;
  };
  static const Operator* find_operator(std::string_view name);

  bool compares_text() const;
  bool suits_key() const;
  // Converts a number, date or boolean to an integer for comparison.
  std::optional<int64_t> as_number(const std::string& text) const;
  Match compare(int64_t value, const PolicyPattern& with, PolicyEvaluation& evaluation) const;
  Match find(const std::string& value, PolicyEvaluation& evaluation) const;

  const Operator* operator_ = nullptr;
  Quantifier quantifier_ = Quantifier::kNone;
  bool if_exists_ = false;
  std::string key_;
  const ConditionKey* definition_ = nullptr;
  std::vector<PolicyPattern> values_;
  std::vector<AddressRange> ranges_;  // the values of an IP address condition
};

}  // namespace dogfs::s3
