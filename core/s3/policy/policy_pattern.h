#pragma once
// PolicyPattern: a text of an access policy with the wildcards * and ? and with variables, such as
// "arn:aws:s3:::home/${aws:username}/*". The value of a variable is literal, whatever characters it
// has. A plain value.

#include <algorithm>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/s3/error.h"

namespace dogfs::s3 {

// A request's values of a condition key, which is spelled as by policy_key(). Empty: it is absent.
using PolicyFacts = std::function<std::vector<std::string>(std::string_view key)>;

// The result of matching a request. kUnknown: a value is not understood, or the work limit was
// reached. A Deny then applies, and an Allow does not.
enum class Match : uint8_t { kNo, kUnknown, kYes };
constexpr Match match_if(bool yes) { return yes ? Match::kYes : Match::kNo; }
constexpr Match negated_if(bool negate, Match match) {
  return negate && match != Match::kUnknown ? match_if(match == Match::kNo) : match;
}

// The work limit for one policy and one request. A step is about one character comparison.
inline constexpr size_t kPolicyStepsMax = 250'000;

// The state of one policy evaluation: the request's facts, which outlive it, and its work budget.
class PolicyEvaluation {
 public:
  explicit PolicyEvaluation(const PolicyFacts& facts) : facts_(facts) {}

  // Charges the work budget. Returns false if too few steps were left.
  bool spend(size_t steps);
  // Returns the request's values for the condition key, or nothing if the step limit is reached.
  std::optional<std::vector<std::string>> values(std::string_view key);

  // Records that a match has read the first `bytes` bytes of its text. Unless they are the whole
  // text, each longer text with these bytes gets the same result in the same steps.
  void note_read(size_t bytes) { bytes_read_ = std::max(bytes_read_, bytes); }
  // Returns the largest value given to note_read() since the last call.
  size_t take_bytes_read() { return std::exchange(bytes_read_, 0); }

 private:
  const PolicyFacts& facts_;
  size_t steps_left_ = kPolicyStepsMax;
  size_t bytes_read_ = 0;
};

class PolicyPattern {
 public:
  enum class Kind : uint8_t { kExact, kAnyCase, kWild };
  struct Variable {
    std::string key;
    std::optional<std::string> otherwise;  // the default value in ${key, 'default'}
  };

  // A pattern without variables, in which a dollar sign is an ordinary character.
  PolicyPattern(std::string_view text, Kind kind);
  // kMalformedPolicy: a variable is unknown or malformed.
  static Result<PolicyPattern> with_variables(std::string_view text, Kind kind);

  // A variable without a value matches nothing.
  Match matches(std::string_view text, PolicyEvaluation& evaluation) const;
  // Matches without a request's context. Only for short texts and patterns without variables.
  bool matches(std::string_view text) const;
  // The text that a pattern of kExact stands for, or nothing if a variable has no value.
  std::optional<std::string> text(PolicyEvaluation& evaluation) const;

  // Whether the pattern has neither wildcards nor variables.
  bool is_fixed() const;
  const std::vector<Variable>& variables() const { return variables_; }

 private:
  // Values below 256 are bytes; higher values stand for wildcards and variables.
  using Symbols = std::u16string;
  void append(std::string_view text);
  Match expand(PolicyEvaluation& evaluation, Symbols& out) const;

  Kind kind_;
  Symbols symbols_;
  std::vector<Variable> variables_;  // in the order in which they occur in the pattern
};

}  // namespace dogfs::s3
