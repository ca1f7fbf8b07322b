#pragma once
// PolicyPattern: a text of a policy with * and ? and with variables, such as
// "arn:aws:s3:::home/${aws:username}/*". What a variable stands for is taken as it is, whatever
// signs are in it. Matching takes at most the product of both lengths. A plain value.

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace dogfs::s3 {

// What a request says for a key of conditions and variables, such as "aws:sourceip"; in lower case
// up to a slash. Empty: nothing.
using PolicyFacts = std::function<std::vector<std::string>(std::string_view key)>;

// A key as policies spell it, in the form that facts are asked for.
std::string policy_key(std::string_view spelled);

class PolicyPattern {
 public:
  enum class Kind : uint8_t { kExact, kWild };
  // Without `variables` a dollar is a dollar.
  PolicyPattern(std::string_view text, Kind kind, bool variables);

  // A variable that stands for nothing matches nothing.
  bool matches(std::string_view text, const PolicyFacts& facts, bool any_case = false) const;
  // The text without wildcards that it stands for.
  std::optional<std::string> text(const PolicyFacts& facts) const;

  bool has_variables() const { return !variables_.empty(); }
  bool has_wildcards() const;

 private:
  // Bytes, and above them what stands for others.
  using Letters = std::u16string;
  std::optional<Letters> expand(const PolicyFacts& facts) const;

  Letters letters_;
  std::vector<std::string> variables_;  // by the order in which they stand in letters_
};

}  // namespace dogfs::s3
