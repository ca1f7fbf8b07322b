#pragma once
// PolicyCondition: one line of a policy's Condition: an operator, a key, and the values it is
// compared with. A plain value.
//
//   "IpAddress": {"aws:SourceIp": ["10.0.0.0/8", "192.0.2.7"]}

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/s3/error.h"
#include "core/s3/policy_pattern.h"

namespace dogfs::s3 {

class PolicyCondition {
 public:
  // Refuses (kMalformedPolicy) what can never be compared.
  static Result<PolicyCondition> read(std::string_view comparison, std::string_view key,
                                      const std::vector<std::string>& values, bool variables);

  bool holds(const PolicyFacts& facts) const;
  // As of policy_key().
  const std::string& key() const { return key_; }
  // It holds only for requests that say one of a few fixed things, and not for all the world.
  bool restricts() const;

 private:
  enum class What : uint8_t { kText, kAnyCase, kLike, kNumber, kDate, kBool, kAddress, kNull };
  enum class Order : uint8_t { kEqual, kLess, kLessOrEqual, kGreater, kGreaterOrEqual };
  enum class Of : uint8_t { kTheValue, kAnyValue, kAllValues };
  struct Row {
    std::string_view name;
    What what;
    Order order = Order::kEqual;
    bool negated = false;
  };
  static const Row* find_row(std::string_view name);

  bool agrees(const std::string& value, const PolicyFacts& facts) const;
  bool compares(const std::string& value, const std::string& with) const;

  const Row* row_ = nullptr;
  Of of_ = Of::kTheValue;
  bool if_exists_ = false;
  std::string key_;
  std::vector<PolicyPattern> values_;
};

}  // namespace dogfs::s3
