#include "tools/dogfs/transfer/path_filter.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include "tools/dogfs/transfer/remote_path.h"

namespace dogfs::tool {
namespace {

constexpr std::string_view kAnyNames = "**";
constexpr size_t kAlternativesMax = 1000;

std::vector<std::string_view> split_text(std::string_view text, char separator) {
  std::vector<std::string_view> pieces;
  for (const auto piece : std::views::split(text, separator))
    pieces.emplace_back(piece.begin(), piece.end());
  return pieces;
}

// "*.{jpg,png}" gives "*.jpg" and "*.png". Braces without a comma, or escaped, are literal.
Result<std::vector<std::string>> expand_braces(std::string_view pattern) {
  std::vector<std::string> expanded{""};
  for (size_t at = 0; at < pattern.size();) {
    const size_t close = pattern[at] == '{' ? pattern.find('}', at) : std::string_view::npos;
    const bool list = close != std::string_view::npos && pattern.find(',', at) < close;
    const size_t plain_length = pattern[at] == '\\' ? 2 : 1;
    const auto choices = list ? split_text(pattern.substr(at + 1, close - at - 1), ',')
                              : std::vector{pattern.substr(at, plain_length)};
    if (list && pattern.find('{', at + 1) < close)
      return fail(Code::kInvalid, "braces cannot be nested; give several patterns");
    if (expanded.size() * choices.size() > kAlternativesMax)
      return fail(Code::kInvalid, "the braces make more than {} patterns", kAlternativesMax);
    std::vector<std::string> longer;
    for (const std::string& begin : expanded)
      for (const std::string_view choice : choices) longer.emplace_back(begin).append(choice);
    expanded = std::move(longer);
    at = list ? close + 1 : at + plain_length;
  }
  return expanded;
}

// Adds a pattern component, splitting off "**": "**.jpg" becomes "**/*.jpg", and "a**" "a*/**".
Result<void> add_pattern_name(std::string_view name, std::vector<std::string>& names) {
  if (name == "..") return fail(Code::kInvalid, "no path in a tree contains \"..\"");
  if (name.find_first_not_of('*') == std::string_view::npos && name.size() > 1) {
    names.emplace_back(kAnyNames);
    return {};
  }
  const size_t first = name.find_first_not_of('*');
  const size_t last = name.find_last_not_of('*');
  if (first != std::string_view::npos && name.substr(first, last - first).contains(kAnyNames))
    return fail(Code::kInvalid, "** cannot stand inside a name; write it as in a/**/b");
  if (name.starts_with(kAnyNames)) names.emplace_back(kAnyNames);
  names.emplace_back(name);
  if (name.ends_with(kAnyNames)) names.emplace_back(kAnyNames);
  return {};
}

// Lets each "**" match zero components. reached[i] means that the pattern's first i components
// match the path so far.
void pass_any_names(const std::vector<std::string>& pattern, std::vector<bool>& reached) {
  for (size_t i = 0; i < pattern.size(); ++i)
    if (reached[i] && pattern[i] == kAnyNames) reached[i + 1] = true;
}

std::vector<bool> reached_after(const std::vector<std::string>& pattern,
                                const std::vector<bool>& reached, std::string_view name,
                                bool also_literal) {
  std::vector<bool> next(reached.size());
  for (size_t i = 0; i < pattern.size(); ++i) {
    if (!reached[i]) continue;
    if (pattern[i] == kAnyNames)
      next[i] = true;
    else if ((also_literal && pattern[i] == name) || matches_pattern(pattern[i], name))
      next[i + 1] = true;
  }
  pass_any_names(pattern, next);
  return next;
}

// Rejects typos after which an --exclude would protect nothing.
Result<void> check_meant(std::string_view pattern) {
  if (pattern.starts_with("--"))
    return fail(Code::kInvalid,
                "an option stands where the pattern is missing; for such a name write '\\--...'");
  if (pattern.starts_with("dogfs:"))
    return fail(Code::kInvalid,
                "a pattern is relative to the directory that the command names; leave dogfs: and "
                "that directory out");
  if (pattern.ends_with('\r') || pattern.ends_with('\n'))
    return fail(Code::kInvalid, "the pattern ends with a line break; remove it, or write ? for it");
  if (pattern.contains("[[:") || pattern.contains(":]]"))
    return fail(Code::kInvalid, "classes such as [[:digit:]] are not supported; write [0-9]");
  return {};
}

}  // namespace

Result<PathFilter::Rule> PathFilter::parse_rule(bool include, std::string_view pattern) {
  Rule rule{.include = include, .directories_only = pattern.ends_with('/'), .names = {}};
  const bool anchored = pattern.starts_with('/') || pattern.starts_with("./");
  for (const std::string_view name : split_text(pattern, '/'))
    if (!name.empty() && name != ".") TRY_VOID(add_pattern_name(name, rule.names));
  if (rule.names.empty()) return fail(Code::kInvalid, "the pattern has no name; write '*' for all");
  // "a/**" is everything below a, and "a/***" includes a itself.
  if (pattern.ends_with("/**")) rule.names.insert(rule.names.end() - 1, "*");
  const auto stars = std::ranges::count(rule.names, "*");
  const auto any = std::ranges::count(rule.names, kAnyNames);
  rule.matches_all = !rule.directories_only && stars <= 1 && (!anchored || any > 0) &&
                     std::cmp_equal(stars + any, rule.names.size());
  if (!anchored) rule.names.emplace(rule.names.begin(), kAnyNames);
  return rule;
}

Result<PathFilter> PathFilter::parse(std::span<const FilterRule> rules) {
  PathFilter filter;
  for (const FilterRule& given : rules) {
    const std::string option =
        fmt::format("--{} '{}'", given.include ? "include" : "exclude", given.pattern);
    if (const auto meant = check_meant(given.pattern); !meant)
      return fail(meant.error().in(option));
    const auto patterns = expand_braces(given.pattern);
    if (!patterns) return fail(patterns.error().in(option));
    for (const std::string& pattern : *patterns) {
      auto rule = parse_rule(given.include, pattern);
      if (!rule) return fail(rule.error().in(option));
      filter.rules_.push_back(*std::move(rule));
    }
    (given.include ? filter.has_include_ : filter.has_exclude_) = true;
  }
  if (filter.empty()) return filter;
  const Rule& last = filter.rules_.back();
  filter.last_decides_ = filter.rules_.front().matches_all || (last.include && !last.matches_all);
  if (filter.last_decides_) std::ranges::reverse(filter.rules_);
  return filter;
}

bool PathFilter::leaves_rest_open() const {
  return has_include_ && has_exclude_ && std::ranges::none_of(rules_, &Rule::matches_all);
}

PathFilter PathFilter::for_source(std::string name) const {
  PathFilter filter = *this;
  filter.source_name_ = std::move(name);
  return filter;
}

// In last-match-wins mode (aws s3), a rule for a directory also covers its contents. The exception
// is --include "*/", which rsync users write only to descend into directories.
bool PathFilter::matches(const Rule& rule, std::string_view path, bool directory,
                         size_t depth_min) const {
  const bool any_directory = rule.directories_only && rule.names.back() == "*";
  const bool covers_contents = last_decides_ && !(rule.include && any_directory);
  const auto names = split_text(path, '/');
  std::vector<bool> reached(rule.names.size() + 1);
  reached[0] = true;
  pass_any_names(rule.names, reached);
  for (size_t depth = 1; depth <= names.size(); ++depth) {
    reached = reached_after(rule.names, reached, names[depth - 1], !rule.include);
    if (!reached.back() || depth < depth_min) continue;
    if (depth < names.size() ? covers_contents : directory || !rule.directories_only) return true;
  }
  return false;
}

std::vector<PathFilter::Rule>::const_iterator PathFilter::deciding_rule(std::string_view path,
                                                                        bool directory) const {
  return std::ranges::find_if(rules_, [&](const Rule& rule) {
    if (rule.matches_all || matches(rule, path, directory, 1)) return true;
    if (source_name_.empty()) return false;
    // A wildcard include must not match the source's own name: `rm -r /logs /tmp --include 'log*'`
    // does not mean all of /logs.
    const bool for_files = rule.include && last_decides_ && is_pattern(rule.names.back());
    return matches(rule, path_below(source_name_, path), directory, for_files ? 2 : 1);
  });
}

bool PathFilter::takes(std::string_view path, bool directory) const {
  const auto rule = deciding_rule(path, directory);
  return rule == rules_.end() ? has_exclude_ || !has_include_ : rule->include;
}

// A directory that is excluded by its name is never entered. Under "logs/*", or under '*', a
// stronger rule may still include some files.
bool PathFilter::enters(std::string_view directory) const {
  const auto rule = deciding_rule(directory, true);
  if (rule == rules_.end() || rule->include) return true;
  const bool by_wildcard = !rule->directories_only && is_pattern(rule->names.back());
  return (rule->matches_all || (last_decides_ && by_wildcard)) &&
         std::ranges::any_of(rules_.begin(), rule, &Rule::include);
}

}  // namespace dogfs::tool
