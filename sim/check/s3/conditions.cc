#include "sim/check/s3/conditions.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

namespace dogfs::sim::model {
namespace {

// `range` is 10.0.x.y, with or without the length of its prefix.
bool is_in_address_range(const std::string& range, const std::string& address) {
  const auto last_bits = [](const std::string& text) {
    constexpr size_t kThirdByteAt = 5;
    return std::stoul(text.substr(kThirdByteAt)) << 8 |
           std::stoul(text.substr(text.rfind('.') + 1));
  };
  const size_t slash = range.find('/');
  const uint64_t free_bits =
      slash == std::string::npos ? 0 : 32 - std::stoul(range.substr(slash + 1));
  return last_bits(range) >> free_bits == last_bits(address) >> free_bits;
}

bool fact_compares(const Condition& condition, const std::string& fact, const std::string& value) {
  if (condition.key == ConditionKey::kSourceIp) return is_in_address_range(value, fact);
  const auto lower = [](char byte) { return byte >= 'A' && byte <= 'Z' ? byte - 'A' + 'a' : byte; };
  switch (condition.comparison) {
    case Comparison::kEqualsIgnoreCase: return std::ranges::equal(fact, value, {}, lower, lower);
    case Comparison::kLike: return fits_wildcards(value, fact);
    case Comparison::kLessThan: return std::stoll(fact) < std::stoll(value);
    case Comparison::kLessThanEquals: return std::stoll(fact) <= std::stoll(value);
    case Comparison::kGreaterThan: return std::stoll(fact) > std::stoll(value);
    case Comparison::kGreaterThanEquals: return std::stoll(fact) >= std::stoll(value);
    case Comparison::kEquals:
    case Comparison::kNull: break;
  }
  return fact == value;
}

}  // namespace

std::string_view name_of(ConditionKey key) {
  constexpr std::string_view kNames[] = {"s3:ExistingObjectTag/colour",
                                         "s3:RequestObjectTag/colour",
                                         "s3:prefix",
                                         "aws:username",
                                         "s3:RequestObjectTagKeys",
                                         "s3:max-keys",
                                         "aws:EpochTime",
                                         "aws:SourceIp",
                                         "aws:SecureTransport"};
  return kNames[std::to_underlying(key)];
}

std::string Condition::operator_name() const {
  constexpr std::string_view kQuantifiers[] = {"", "ForAnyValue:", "ForAllValues:"};
  constexpr std::string_view kComparisons[] = {
      "Equals",      "EqualsIgnoreCase", "Like", "LessThan", "LessThanEquals",
      "GreaterThan", "GreaterThanEquals"};
  if (comparison == Comparison::kNull) return "Null";
  const std::string_view type = key == ConditionKey::kMaxKeys     ? "Numeric"
                                : key == ConditionKey::kEpochTime ? "Date"
                                                                  : "String";
  const std::string_view negation = negated ? "Not" : "";
  std::string name =
      fmt::format("{}{}{}", type, negation, kComparisons[std::to_underlying(comparison)]);
  if (key == ConditionKey::kSourceIp) name = fmt::format("{}IpAddress", negation);
  if (key == ConditionKey::kSecureTransport) name = "Bool";
  return fmt::format("{}{}{}", kQuantifiers[std::to_underlying(quantifier)], name,
                     if_exists ? "IfExists" : "");
}

bool Condition::holds(const std::vector<std::string>& facts) const {
  const auto passes = [this](const std::string& fact) {
    const auto matches = [&](const std::string& value) {
      return fact_compares(*this, fact, value);
    };
    return std::ranges::any_of(values, matches) != negated;
  };
  if (comparison == Comparison::kNull) return values.front() == (facts.empty() ? "true" : "false");
  if (facts.empty() && if_exists) return true;
  if (quantifier == Quantifier::kAllValues) return std::ranges::all_of(facts, passes);
  if (quantifier == Quantifier::kAnyValue) return std::ranges::any_of(facts, passes);
  return facts.empty() ? negated : passes(facts.front());
}

bool fits_wildcards(std::string_view pattern, std::string_view text) {
  if (pattern.empty()) return text.empty();
  if (pattern == "*") return true;
  if (pattern.front() != '*')
    return !text.empty() && (pattern.front() == '?' || pattern.front() == text.front()) &&
           fits_wildcards(pattern.substr(1), text.substr(1));
  for (size_t skipped = 0; skipped <= text.size(); ++skipped)
    if (fits_wildcards(pattern.substr(1), text.substr(skipped))) return true;
  return false;
}

}  // namespace dogfs::sim::model
