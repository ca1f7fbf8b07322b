#include "core/s3/policy_condition.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <optional>

#include "core/base/error.h"
#include "core/http/date.h"
#include "core/http/headers.h"

namespace dogfs::s3 {
namespace {

// Keys whose values are known beforehand, and are not everybody's.
constexpr std::array<std::string_view, 12> kRestrictingKeys = {
    "aws:sourceip",   "aws:sourcearn",      "aws:sourceaccount", "aws:sourcevpc",
    "aws:sourcevpce", "aws:principalorgid", "aws:principalarn",  "aws:userid",
    "aws:username",   "aws:sourceowner",    "aws:viaawsservice", "aws:principalaccount"};

std::optional<int64_t> as_number(const std::string& text) {
  int64_t value = 0;
  const char* end = text.data() + text.size();
  const auto [rest, error] = std::from_chars(text.data(), end, value);
  if (error != std::errc() || rest != end) return std::nullopt;
  return value;
}

// Also in seconds since 1970, as policies may have it.
std::optional<int64_t> as_date(const std::string& text) {
  if (const auto seconds = http::parse_iso_date(text)) return seconds;
  if (const auto day = http::parse_iso_date(text + "T00:00:00Z")) return day;
  return as_number(text);
}

bool is_bool(const std::string& text) {
  const std::string small = http::lower_case(text);
  return small == "true" || small == "false";
}

// An address of 16 bytes; one of IPv4 is ::ffff:a.b.c.d.
using AddressBytes = std::array<uint8_t, 16>;

template <class Number>
std::optional<Number> take_number(std::string_view& text, int base, Number most) {
  uint32_t value = 0;
  const auto [rest, error] = std::from_chars(text.data(), text.data() + text.size(), value, base);
  if (error != std::errc() || value > most) return std::nullopt;
  text.remove_prefix(static_cast<size_t>(rest - text.data()));
  return static_cast<Number>(value);
}

std::optional<AddressBytes> as_ipv4(std::string_view text) {
  AddressBytes out{};
  out[10] = out[11] = 0xff;
  for (size_t i = 12; i < out.size(); ++i) {
    const auto byte = take_number<uint8_t>(text, 10, 255);
    const bool last = i + 1 == out.size();
    if (!byte || (last ? !text.empty() : !text.starts_with('.'))) return std::nullopt;
    out[i] = *byte;
    if (!last) text.remove_prefix(1);
  }
  return out;
}

// Groups of four digits on both sides of "::", which stands for as many zeros as are missing.
std::optional<AddressBytes> as_ipv6(std::string_view text) {
  std::vector<uint8_t> front;
  std::vector<uint8_t> back;
  bool gap = text.starts_with("::");
  if (gap) text.remove_prefix(2);
  while (!text.empty()) {
    if (text.find(':') == text.npos && text.find('.') != text.npos) {
      const auto ipv4 = as_ipv4(text);
      if (!ipv4) return std::nullopt;
      auto& part = gap ? back : front;
      part.insert(part.end(), ipv4->begin() + 12, ipv4->end());
      break;
    }
    const auto group = take_number<uint16_t>(text, 16, 0xffff);
    if (!group) return std::nullopt;
    auto& part = gap ? back : front;
    part.push_back(static_cast<uint8_t>(*group >> 8));
    part.push_back(static_cast<uint8_t>(*group & 0xff));
    if (text.empty()) break;
    if (!text.starts_with(':') || text == ":") return std::nullopt;
    text.remove_prefix(1);
    if (text.starts_with(':')) {
      if (gap) return std::nullopt;
      gap = true;
      text.remove_prefix(1);
    }
  }
  AddressBytes out{};
  const size_t bytes = front.size() + back.size();
  if (gap ? bytes >= out.size() : bytes != out.size()) return std::nullopt;
  std::ranges::copy(front, out.begin());
  std::ranges::copy_backward(back, out.end());
  return out;
}

struct AddressRange {
  AddressBytes address{};
  size_t bits = 128;  // that count
};

// "10.0.0.0/8" or "2001:db8::/32"; without a slash one address.
std::optional<AddressRange> as_range(std::string_view text) {
  const size_t slash = std::min(text.find('/'), text.size());
  const std::string_view address = text.substr(0, slash);
  const bool ipv4 = address.find(':') == address.npos;
  const auto bytes = ipv4 ? as_ipv4(address) : as_ipv6(address);
  if (!bytes) return std::nullopt;
  if (slash == text.size()) return AddressRange{*bytes, 128};
  std::string_view rest = text.substr(slash + 1);
  const auto bits = take_number<uint8_t>(rest, 10, ipv4 ? 32 : 128);
  if (!bits || !rest.empty()) return std::nullopt;
  return AddressRange{*bytes, ipv4 ? size_t{96} + *bits : *bits};
}

bool lies_in(const AddressBytes& address, const AddressRange& range) {
  for (size_t i = 0; i < address.size() && i * 8 < range.bits; ++i) {
    const size_t counts = std::min<size_t>(8, range.bits - i * 8);
    const int mask = 0xff << (8 - counts) & 0xff;
    if (((address[i] ^ range.address[i]) & mask) != 0) return false;
  }
  return true;
}

}  // namespace

const PolicyCondition::Row* PolicyCondition::find_row(std::string_view name) {
  static constexpr std::array kOperators = {
      Row{"StringEquals", What::kText},
      Row{"StringNotEquals", What::kText, Order::kEqual, true},
      Row{"StringEqualsIgnoreCase", What::kAnyCase},
      Row{"StringNotEqualsIgnoreCase", What::kAnyCase, Order::kEqual, true},
      Row{"StringLike", What::kLike},
      Row{"StringNotLike", What::kLike, Order::kEqual, true},
      Row{"ArnEquals", What::kLike},
      Row{"ArnNotEquals", What::kLike, Order::kEqual, true},
      Row{"ArnLike", What::kLike},
      Row{"ArnNotLike", What::kLike, Order::kEqual, true},
      Row{"BinaryEquals", What::kText},
      Row{"NumericEquals", What::kNumber},
      Row{"NumericNotEquals", What::kNumber, Order::kEqual, true},
      Row{"NumericLessThan", What::kNumber, Order::kLess},
      Row{"NumericLessThanEquals", What::kNumber, Order::kLessOrEqual},
      Row{"NumericGreaterThan", What::kNumber, Order::kGreater},
      Row{"NumericGreaterThanEquals", What::kNumber, Order::kGreaterOrEqual},
      Row{"DateEquals", What::kDate},
      Row{"DateNotEquals", What::kDate, Order::kEqual, true},
      Row{"DateLessThan", What::kDate, Order::kLess},
      Row{"DateLessThanEquals", What::kDate, Order::kLessOrEqual},
      Row{"DateGreaterThan", What::kDate, Order::kGreater},
      Row{"DateGreaterThanEquals", What::kDate, Order::kGreaterOrEqual},
      Row{"Bool", What::kBool},
      Row{"IpAddress", What::kAddress},
      Row{"NotIpAddress", What::kAddress, Order::kEqual, true},
      Row{"Null", What::kNull},
  };
  const auto* const row = std::ranges::find(kOperators, name, &Row::name);
  return row == kOperators.end() ? nullptr : row;
}

Result<PolicyCondition> PolicyCondition::read(std::string_view comparison, std::string_view key,
                                              const std::vector<std::string>& values,
                                              bool variables) {
  constexpr std::string_view kIfExists = "IfExists";
  constexpr std::string_view kAny = "ForAnyValue:";
  constexpr std::string_view kAll = "ForAllValues:";
  PolicyCondition out;
  std::string_view name = comparison;
  if (name.starts_with(kAny)) out.of_ = Of::kAnyValue;
  if (name.starts_with(kAll)) out.of_ = Of::kAllValues;
  if (out.of_ != Of::kTheValue) name.remove_prefix(name.find(':') + 1);
  out.if_exists_ = name.ends_with(kIfExists);
  if (out.if_exists_) name.remove_suffix(kIfExists.size());
  out.row_ = find_row(name);
  if (out.row_ == nullptr || (out.if_exists_ && out.row_->what == What::kNull))
    return refuse(ErrorCode::kMalformedPolicy, "Invalid Condition type : {}", comparison);
  if (key.empty() || values.empty())
    return refuse(ErrorCode::kMalformedPolicy, "A condition needs a key and values : {}",
                  comparison);
  out.key_ = policy_key(key);
  const auto kind =
      out.row_->what == What::kLike ? PolicyPattern::Kind::kWild : PolicyPattern::Kind::kExact;
  for (const std::string& value : values) {
    const PolicyPattern pattern(value, kind, variables);
    const What what = out.row_->what;
    const bool right = pattern.has_variables() || (what == What::kNumber && as_number(value)) ||
                       (what == What::kDate && as_date(value)) ||
                       (what == What::kAddress && as_range(value)) ||
                       ((what == What::kBool || what == What::kNull) && is_bool(value)) ||
                       what == What::kText || what == What::kAnyCase || what == What::kLike;
    if (!right)
      return refuse(ErrorCode::kMalformedPolicy, "{} cannot compare anything with {}", comparison,
                    value);
    out.values_.push_back(pattern);
  }
  return out;
}

bool PolicyCondition::compares(const std::string& value, const std::string& with) const {
  if (row_->what == What::kBool) return http::lower_case(value) == http::lower_case(with);
  if (row_->what == What::kAddress) {
    const auto address = as_range(value);
    const auto range = as_range(with);
    return address && range && lies_in(address->address, *range);
  }
  const auto number = row_->what == What::kDate ? as_date(value) : as_number(value);
  const auto other = row_->what == What::kDate ? as_date(with) : as_number(with);
  if (!number || !other) return false;
  switch (row_->order) {
    case Order::kEqual: return *number == *other;
    case Order::kLess: return *number < *other;
    case Order::kLessOrEqual: return *number <= *other;
    case Order::kGreater: return *number > *other;
    case Order::kGreaterOrEqual: return *number >= *other;
  }
  return false;
}

// With one of the values, or with none where the operator says not.
bool PolicyCondition::agrees(const std::string& value, const PolicyFacts& facts) const {
  const bool text =
      row_->what == What::kText || row_->what == What::kAnyCase || row_->what == What::kLike;
  const bool found = std::ranges::any_of(values_, [&](const PolicyPattern& pattern) {
    if (text) return pattern.matches(value, facts, row_->what == What::kAnyCase);
    const auto with = pattern.text(facts);
    return with && compares(value, *with);
  });
  return found != row_->negated;
}

bool PolicyCondition::holds(const PolicyFacts& facts) const {
  const std::vector<std::string> there = facts(key_);
  if (row_->what == What::kNull)
    return std::ranges::any_of(values_, [&](const PolicyPattern& value) {
      return value.matches(there.empty() ? "true" : "false", facts, true);
    });
  if (there.empty()) {
    if (if_exists_ || of_ == Of::kAllValues) return true;
    return row_->negated && of_ == Of::kTheValue;
  }
  const auto one = [&](const std::string& value) { return agrees(value, facts); };
  const bool all = of_ == Of::kAllValues || (of_ == Of::kTheValue && row_->negated);
  return all ? std::ranges::all_of(there, one) : std::ranges::any_of(there, one);
}

bool PolicyCondition::restricts() const {
  if (if_exists_ || row_->negated || of_ == Of::kAllValues || row_->order != Order::kEqual ||
      std::ranges::count(kRestrictingKeys, key_) == 0)
    return false;
  return std::ranges::none_of(values_, [&](const PolicyPattern& value) {
    const auto text = value.text([](std::string_view) { return std::vector<std::string>(); });
    return !text || text->ends_with("/0");
  });
}

}  // namespace dogfs::s3
