#include "core/s3/policy/policy_condition.h"

#include <algorithm>
#include <array>
#include <optional>

#include "core/base/error.h"
#include "core/http/date.h"
#include "core/http/headers.h"

namespace dogfs::s3 {
namespace {

// Accepts an ISO 8601 time or date, or seconds since 1970.
std::optional<int64_t> condition_date(const std::string& text) {
  if (const auto seconds = http::parse_iso_date(text)) return seconds;
  if (const auto day = http::parse_iso_date(text + "T00:00:00Z")) return day;
  return http::parse_integer(text);
}

std::optional<bool> condition_bool(const std::string& text) {
  const std::string lower = http::lower_case(text);
  if (lower != "true" && lower != "false") return std::nullopt;
  return lower == "true";
}

std::unexpected<Error> bad_condition(std::string_view why) {
  return refuse(ErrorCode::kMalformedPolicy, "{}", why);
}

// Refuses caller identities that occur in AWS but never here, as the condition could never match.
Result<> check_identity_value(std::string_view key, std::string_view value, bool wild) {
  constexpr std::string_view kUserArn = "arn:aws:iam:::user/";
  if ((key == "aws:userid" || key == "aws:principalaccount") && value == "anonymous")
    return bad_condition("never occurs; test aws:PrincipalType for Anonymous");
  const std::string_view head = value.substr(0, value.find_first_of(wild ? "*?$" : "$"));
  const bool open = head.size() < value.size() && kUserArn.starts_with(head);
  if (key == "aws:principalarn" && !head.starts_with(kUserArn) && !open)
    return bad_condition("never occurs; the ARN of a user is arn:aws:iam:::user/NAME");
  return {};
}

}  // namespace

const PolicyCondition::Operator* PolicyCondition::find_operator(std::string_view name) {
  static constexpr std::array kOperators = {
      Operator{"StringEquals", Operand::kText},
      Operator{"StringNotEquals", Operand::kText, Order::kEqual, true},
      Operator{"StringEqualsIgnoreCase", Operand::kAnyCase},
      Operator{"StringNotEqualsIgnoreCase", Operand::kAnyCase, Order::kEqual, true},
      Operator{"StringLike", Operand::kLike},
      Operator{"StringNotLike", Operand::kLike, Order::kEqual, true},
      Operator{"ArnEquals", Operand::kLike},
      Operator{"ArnNotEquals", Operand::kLike, Order::kEqual, true},
      Operator{"ArnLike", Operand::kLike},
      Operator{"ArnNotLike", Operand::kLike, Order::kEqual, true},
      Operator{"NumericEquals", Operand::kNumber},
      Operator{"NumericNotEquals", Operand::kNumber, Order::kEqual, true},
      Operator{"NumericLessThan", Operand::kNumber, Order::kLess},
      Operator{"NumericLessThanEquals", Operand::kNumber, Order::kLessOrEqual},
      Operator{"NumericGreaterThan", Operand::kNumber, Order::kGreater},
      Operator{"NumericGreaterThanEquals", Operand::kNumber, Order::kGreaterOrEqual},
      Operator{"DateEquals", Operand::kDate},
      Operator{"DateNotEquals", Operand::kDate, Order::kEqual, true},
      Operator{"DateLessThan", Operand::kDate, Order::kLess},
      Operator{"DateLessThanEquals", Operand::kDate, Order::kLessOrEqual},
      Operator{"DateGreaterThan", Operand::kDate, Order::kGreater},
      Operator{"DateGreaterThanEquals", Operand::kDate, Order::kGreaterOrEqual},
      Operator{"Bool", Operand::kBool},
      Operator{"IpAddress", Operand::kAddress},
      Operator{"NotIpAddress", Operand::kAddress, Order::kEqual, true},
      Operator{"Null", Operand::kNull},
  };
  const auto* const row = std::ranges::find(kOperators, name, &Operator::name);
  return row == kOperators.end() ? nullptr : row;
}

Result<PolicyCondition> PolicyCondition::read(std::string_view comparison, std::string_view key) {
  constexpr std::string_view kIfExists = "IfExists";
  PolicyCondition out;
  std::string_view name = comparison;
  if (name.starts_with("ForAnyValue:")) out.quantifier_ = Quantifier::kAnyValue;
  if (name.starts_with("ForAllValues:")) out.quantifier_ = Quantifier::kAllValues;
  if (out.quantifier_ != Quantifier::kNone) name.remove_prefix(name.find(':') + 1);
  out.if_exists_ = name.ends_with(kIfExists);
  if (out.if_exists_) name.remove_suffix(kIfExists.size());
  out.operator_ = find_operator(name);
  if (out.operator_ == nullptr || (out.if_exists_ && out.operator_->operand == Operand::kNull))
    return bad_condition("has an unknown operator");
  out.key_ = policy_key(key);
  out.definition_ = find_condition_key(out.key_);
  if (out.definition_ == nullptr)
    return bad_condition("has an unsupported condition key; the manual lists the supported keys");
  if (!out.suits_key()) return bad_condition("has an operator that cannot compare this key");
  return out;
}

bool PolicyCondition::compares_text() const {
  const Operand operand = operator_->operand;
  return operand == Operand::kText || operand == Operand::kAnyCase || operand == Operand::kLike;
}

bool PolicyCondition::suits_key() const {
  const KeyType type = definition_->type;
  switch (operator_->operand) {
    case Operand::kNumber:
      return type == KeyType::kNumber || type == KeyType::kText || key_ == "aws:epochtime";
    case Operand::kDate: return type == KeyType::kDate || type == KeyType::kText;
    case Operand::kBool: return type == KeyType::kBool || type == KeyType::kText;
    case Operand::kAddress: return type == KeyType::kAddress;
    default: return true;
  }
}

PolicyPattern::Kind PolicyCondition::pattern_kind() const {
  if (operator_->operand == Operand::kLike) return PolicyPattern::Kind::kWild;
  return operator_->operand == Operand::kAnyCase ? PolicyPattern::Kind::kAnyCase
                                                 : PolicyPattern::Kind::kExact;
}

Result<> PolicyCondition::add_value(const std::string& text, PolicyPattern pattern) {
  const Operand operand = operator_->operand;
  if (operand == Operand::kAddress) {
    const auto range = AddressRange::parse(text);
    if (!range) return bad_condition("is no IP address or range");
    ranges_.push_back(*range);
    return {};
  }
  if (compares_text()) {
    if (definition_->type == KeyType::kAddress && text.contains('/'))
      return bad_condition("is a range, which needs the operator IpAddress or NotIpAddress");
    if (!operator_->negated) TRY_VOID(check_identity_value(key_, text, operand == Operand::kLike));
  } else if ((pattern.variables().empty() || operand == Operand::kNull) && !as_number(text)) {
    return bad_condition("cannot be compared by this operator");
  }
  values_.push_back(std::move(pattern));
  return {};
}

std::optional<int64_t> PolicyCondition::as_number(const std::string& text) const {
  if (operator_->operand == Operand::kNumber) return http::parse_integer(text);
  if (operator_->operand == Operand::kDate) return condition_date(text);
  return condition_bool(text);
}

Match PolicyCondition::compare(int64_t value, const PolicyPattern& with,
                               PolicyEvaluation& evaluation) const {
  const auto text = with.text(evaluation);
  const auto other = text ? as_number(*text) : std::nullopt;
  if (!other) return Match::kUnknown;
  switch (operator_->order) {
    case Order::kEqual: return match_if(value == *other);
    case Order::kLess: return match_if(value < *other);
    case Order::kLessOrEqual: return match_if(value <= *other);
    case Order::kGreater: return match_if(value > *other);
    case Order::kGreaterOrEqual: return match_if(value >= *other);
  }
  return Match::kUnknown;
}

// Whether a value of the request matches any value of the condition.
Match PolicyCondition::find(const std::string& value, PolicyEvaluation& evaluation) const {
  if (operator_->operand == Operand::kAddress) {
    const auto address = AddressRange::parse(value);
    if (!address) return Match::kUnknown;
    return match_if(std::ranges::any_of(
        ranges_, [&](const AddressRange& range) { return range.contains(*address); }));
  }
  const auto number = compares_text() ? std::nullopt : as_number(value);
  if (!compares_text() && !number) return Match::kUnknown;
  Match out = Match::kNo;
  for (const PolicyPattern& pattern : values_) {
    if (!evaluation.spend(1)) return Match::kUnknown;
    out = std::max(
        out, number ? compare(*number, pattern, evaluation) : pattern.matches(value, evaluation));
    if (out == Match::kYes) break;
  }
  return out;
}

Match PolicyCondition::holds(PolicyEvaluation& evaluation) const {
  const auto values = evaluation.values(key_);
  if (!values) return Match::kUnknown;
  if (operator_->operand == Operand::kNull)
    return find(values->empty() ? "true" : "false", evaluation);
  if (values->empty() && if_exists_) return Match::kYes;
  const bool all = quantifier_ == Quantifier::kAllValues ||
                   (quantifier_ == Quantifier::kNone && operator_->negated);
  Match out = match_if(all);
  for (const std::string& value : *values) {
    const Match match = negated_if(operator_->negated, find(value, evaluation));
    out = all ? std::min(out, match) : std::max(out, match);
  }
  return out;
}

bool PolicyCondition::needs_key() const {
  const PolicyFacts none = [](std::string_view) { return std::vector<std::string>(); };
  PolicyEvaluation evaluation(none);
  return holds(evaluation) == Match::kNo;
}

bool PolicyCondition::restricts_public_access() const {
  if (!definition_->limits_public || operator_->negated || !needs_key()) return false;
  if (operator_->operand == Operand::kAddress) return !is_public_network(ranges_);
  return compares_text() && std::ranges::all_of(values_, &PolicyPattern::is_fixed);
}

}  // namespace dogfs::s3
