#include "core/s3/policy/policy_pattern.h"

#include <algorithm>

#include "core/base/error.h"
#include "core/http/headers.h"
#include "core/s3/policy/policy_keys.h"

namespace dogfs::s3 {
namespace {

constexpr char16_t kAnyText = 0x100;
constexpr char16_t kAnyCharacter = 0x101;
constexpr char16_t kVariable = 0x102;
constexpr size_t kBulkBytesPerStep = 16;  // copying and searching are faster than comparing

char16_t symbol_of(char c) { return static_cast<unsigned char>(c); }

char16_t lower_symbol(char16_t c) {
  return c >= 'A' && c <= 'Z' ? static_cast<char16_t>(c - 'A' + 'a') : c;
}

// The bytes of the UTF-8 character that begins at `at`.
size_t width_at(std::string_view text, size_t at) {
  constexpr size_t kWidthMax = 4;
  size_t end = at + 1;
  while (end < text.size() && end - at < kWidthMax && (symbol_of(text[end]) & 0xc0) == 0x80) ++end;
  return end - at;
}

// Backtracks to the last * only: the match of an earlier * need not change.
Match match_symbols(const std::u16string& pattern, std::string_view text,
                    PolicyEvaluation& evaluation) {
  size_t p = 0;
  size_t t = 0;
  size_t star = pattern.npos;
  size_t star_end = 0;
  while (t < text.size()) {
    if (!evaluation.spend(1)) return Match::kUnknown;
    if (p < pattern.size() && pattern[p] == kAnyText) {
      star = ++p;
      star_end = t;
      if (p == pattern.size()) return Match::kYes;
      continue;
    }
    evaluation.note_read(t + 1);
    if (p < pattern.size() && pattern[p] == kAnyCharacter) {
      ++p;
      t += width_at(text, t);
      evaluation.note_read(t + 1);
    } else if (p < pattern.size() && pattern[p] == symbol_of(text[t])) {
      ++p;
      ++t;
    } else if (star != pattern.npos) {
      p = star;
      t = star_end + 1;
      if (pattern[p] < kAnyText)
        t = std::min(text.find(static_cast<char>(pattern[p]), t), text.size());
      evaluation.note_read(t + 1);
      if (!evaluation.spend((t - star_end) / kBulkBytesPerStep)) return Match::kUnknown;
      star_end = t;
    } else {
      return Match::kNo;
    }
  }
  evaluation.note_read(text.size());
  return match_if(pattern.find_first_not_of(kAnyText, p) == pattern.npos);
}

// Parses the inside of a policy variable: "aws:username" or "aws:username, 'default'".
Result<PolicyPattern::Variable> read_variable(std::string_view text) {
  const size_t comma = std::min(text.find(','), text.size());
  PolicyPattern::Variable out{.key = policy_key(http::trimmed(text.substr(0, comma)))};
  const ConditionKey* key = find_condition_key(out.key);
  if (key == nullptr || key->type == KeyType::kTexts)
    return refuse(ErrorCode::kMalformedPolicy,
                  "has a variable that is no supported condition key with a single value");
  if (comma == text.size()) return out;
  const std::string_view rest = http::trimmed(text.substr(comma + 1));
  if (!rest.starts_with('\'') || rest.find('\'', 1) != rest.size() - 1)
    return refuse(ErrorCode::kMalformedPolicy,
                  "has a variable with a malformed default; write ${{key, 'default'}}");
  out.otherwise = rest.substr(1, rest.size() - 2);
  return out;
}

}  // namespace

bool PolicyEvaluation::spend(size_t steps) {
  const bool enough = steps <= steps_left_;
  steps_left_ = enough ? steps_left_ - steps : 0;
  return enough;
}

std::optional<std::vector<std::string>> PolicyEvaluation::values(std::string_view key) {
  if (!spend(1)) return std::nullopt;
  std::vector<std::string> out = facts_(key);
  for (const std::string& value : out)
    if (!spend(1 + value.size() / kBulkBytesPerStep)) return std::nullopt;
  return out;
}

PolicyPattern::PolicyPattern(std::string_view text, Kind kind) : kind_(kind) { append(text); }

void PolicyPattern::append(std::string_view text) {
  for (const char c : text) {
    if (kind_ != Kind::kWild || (c != '*' && c != '?'))
      symbols_ += symbol_of(c);
    else if (c == '?')
      symbols_ += kAnyCharacter;
    else if (!symbols_.ends_with(kAnyText))
      symbols_ += kAnyText;
  }
}

Result<PolicyPattern> PolicyPattern::with_variables(std::string_view text, Kind kind) {
  PolicyPattern out("", kind);
  for (size_t begin = text.find("${"); begin != text.npos; begin = text.find("${")) {
    out.append(text.substr(0, begin));
    const size_t end = text.find('}', begin);
    if (end == text.npos)
      return refuse(ErrorCode::kMalformedPolicy, "has a variable without a closing brace");
    const std::string_view name = text.substr(begin + 2, end - begin - 2);
    text.remove_prefix(end + 1);
    if (name == "*" || name == "?" || name == "$") {
      out.symbols_ += symbol_of(name[0]);
      continue;
    }
    TRY(variable, read_variable(name));
    out.symbols_ += kVariable;
    out.variables_.push_back(std::move(variable));
  }
  out.append(text);
  return out;
}

bool PolicyPattern::is_fixed() const {
  return std::ranges::all_of(symbols_, [](char16_t c) { return c < kAnyText; });
}

// Substitutes the request's values for the variables. Returns kNo if a variable has no value.
Match PolicyPattern::expand(PolicyEvaluation& evaluation, Symbols& out) const {
  if (!evaluation.spend(symbols_.size())) return Match::kUnknown;
  size_t next = 0;
  for (const char16_t c : symbols_) {
    if (c != kVariable) {
      out += c;
      continue;
    }
    const Variable& variable = variables_[next++];
    auto values = evaluation.values(variable.key);
    if (!values || values->size() > 1) return Match::kUnknown;
    if (values->empty() && !variable.otherwise) return Match::kNo;
    const std::string& value = values->empty() ? *variable.otherwise : values->front();
    if (!evaluation.spend(value.size())) return Match::kUnknown;
    for (const char byte : value) out += symbol_of(byte);
  }
  return Match::kYes;
}

Match PolicyPattern::matches(std::string_view text, PolicyEvaluation& evaluation) const {
  if (kind_ != Kind::kAnyCase && variables_.empty())
    return match_symbols(symbols_, text, evaluation);
  Symbols symbols;
  if (const Match expanded = expand(evaluation, symbols); expanded != Match::kYes) return expanded;
  if (kind_ != Kind::kAnyCase) return match_symbols(symbols, text, evaluation);
  evaluation.note_read(text.size());
  return match_if(std::ranges::equal(symbols, text, {}, lower_symbol,
                                     [](char c) { return lower_symbol(symbol_of(c)); }));
}

bool PolicyPattern::matches(std::string_view text) const {
  const PolicyFacts none = [](std::string_view) { return std::vector<std::string>(); };
  PolicyEvaluation evaluation(none);
  return matches(text, evaluation) == Match::kYes;
}

std::optional<std::string> PolicyPattern::text(PolicyEvaluation& evaluation) const {
  Symbols symbols;
  if (expand(evaluation, symbols) != Match::kYes) return std::nullopt;
  std::string out;
  for (const char16_t c : symbols) out += static_cast<char>(c);
  return out;
}

}  // namespace dogfs::s3
