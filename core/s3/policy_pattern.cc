#include "core/s3/policy_pattern.h"

#include <algorithm>

#include "core/http/headers.h"

namespace dogfs::s3 {
namespace {

constexpr char16_t kAnyText = 0x100;
constexpr char16_t kAnyLetter = 0x101;
constexpr char16_t kVariable = 0x102;

char16_t letter(char c) { return static_cast<unsigned char>(c); }

char16_t small_letter(char16_t c) { return c >= 'A' && c <= 'Z' ? c - 'A' + 'a' : c; }

// The bytes of the character at the front, in UTF-8.
size_t width_at(std::string_view text, size_t at) {
  size_t end = at + 1;
  while (end < text.size() && (static_cast<unsigned char>(text[end]) & 0xc0) == 0x80) ++end;
  return end - at;
}

// Goes back to the last * only: what an earlier one took need not change then.
bool fits(const std::u16string& pattern, std::string_view text) {
  size_t p = 0;
  size_t t = 0;
  size_t star = pattern.npos;
  size_t star_end = 0;
  while (t < text.size()) {
    if (p < pattern.size() && pattern[p] == kAnyText) {
      star = ++p;
      star_end = t;
    } else if (p < pattern.size() && pattern[p] == kAnyLetter) {
      ++p;
      t += width_at(text, t);
    } else if (p < pattern.size() && pattern[p] == letter(text[t])) {
      ++p;
      ++t;
    } else if (star != pattern.npos) {
      p = star;
      t = ++star_end;
    } else {
      return false;
    }
  }
  return pattern.find_first_not_of(kAnyText, p) == pattern.npos;
}

}  // namespace

// The names of tags, behind a slash, are as their owners write them.
std::string policy_key(std::string_view spelled) {
  const size_t slash = std::min(spelled.find('/'), spelled.size());
  return http::lower_case(spelled.substr(0, slash)) + std::string(spelled.substr(slash));
}

PolicyPattern::PolicyPattern(std::string_view text, Kind kind, bool variables) {
  const size_t closed = text.rfind('}') + 1;  // no variable begins behind it; 0 without a brace
  for (size_t i = 0; i < text.size(); ++i) {
    const char c = text[i];
    const size_t end =
        variables && i < closed && text.substr(i).starts_with("${") ? text.find('}', i) : text.npos;
    if (end != text.npos) {
      const std::string_view name = text.substr(i + 2, end - i - 2);
      if (name == "*" || name == "?" || name == "$") {
        letters_ += letter(name[0]);
      } else {
        letters_ += kVariable;
        variables_.push_back(policy_key(name));
      }
      i = end;
    } else if (kind == Kind::kWild && c == '*') {
      if (!letters_.ends_with(kAnyText)) letters_ += kAnyText;
    } else {
      letters_ += kind == Kind::kWild && c == '?' ? kAnyLetter : letter(c);
    }
  }
}

bool PolicyPattern::has_wildcards() const {
  return std::ranges::any_of(letters_, [](char16_t c) { return c == kAnyText || c == kAnyLetter; });
}

std::optional<PolicyPattern::Letters> PolicyPattern::expand(const PolicyFacts& facts) const {
  Letters out;
  size_t next = 0;
  for (const char16_t c : letters_) {
    if (c != kVariable) {
      out += c;
      continue;
    }
    const std::vector<std::string> values = facts(variables_[next++]);
    if (values.size() != 1) return std::nullopt;
    for (const char byte : values.front()) out += letter(byte);
  }
  return out;
}

bool PolicyPattern::matches(std::string_view text, const PolicyFacts& facts, bool any_case) const {
  if (!any_case && variables_.empty()) return fits(letters_, text);
  auto letters = expand(facts);
  if (!letters) return false;
  if (!any_case) return fits(*letters, text);
  std::ranges::transform(*letters, letters->begin(), small_letter);
  return fits(*letters, http::lower_case(text));
}

std::optional<std::string> PolicyPattern::text(const PolicyFacts& facts) const {
  const auto letters = expand(facts);
  if (!letters || has_wildcards()) return std::nullopt;
  std::string out;
  for (const char16_t c : *letters) out += static_cast<char>(c);
  return out;
}

}  // namespace dogfs::s3
