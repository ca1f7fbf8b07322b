#include "tools/dogfs/transfer/remote_path.h"

#include <algorithm>

#include "core/namespace/api/path.h"
#include "tools/dogfs/cli/argument_checks.h"

namespace dogfs::tool {
namespace {

using metadata::shown;

constexpr std::string_view kPrefix = "dogfs:";
constexpr std::string_view kWildcards = "*?[";

std::string_view without_prefix(std::string_view typed) {
  if (typed.starts_with(kPrefix)) typed.remove_prefix(kPrefix.size());
  return typed;
}

// Whether the text is a URL, such as "s3://photos/dog.jpg". After a slash, "://" is part of a path.
bool is_address(std::string_view typed) {
  const size_t colon = typed.find("://");
  return colon != typed.npos && colon > 0 && typed.find('/') == colon + 1 &&
         !typed.starts_with(kPrefix);
}

// Splits a path into its components, ignoring repeated slashes.
std::vector<std::string_view> names_of(std::string_view path) {
  std::vector<std::string_view> names;
  for (size_t at = 0; at < path.size();) {
    const size_t end = std::min(path.find('/', at), path.size());
    if (end > at) names.push_back(path.substr(at, end - at));
    at = end + 1;
  }
  return names;
}

// Whether the path names a server in the style of HDFS, as in "dogfs://host:7000/photos".
bool names_server(std::string_view typed) {
  constexpr std::string_view kBegin = "dogfs://";
  if (!typed.starts_with(kBegin)) return false;
  typed.remove_prefix(kBegin.size());
  const std::string_view first = typed.substr(0, typed.find('/'));
  const size_t colon = first.rfind(':');
  return colon != first.npos && colon + 1 < first.size() &&
         first.find_first_not_of("0123456789", colon + 1) == first.npos;
}

// Consumes the first UTF-8 character. An invalid byte counts as one character.
std::string_view take_character(std::string_view& text) {
  const size_t length = std::max<size_t>(1, metadata::utf8_length(text));
  const std::string_view character = text.substr(0, length);
  text.remove_prefix(length);
  return character;
}

// Whether a character is in the range. Comparing UTF-8 bytes preserves code point order.
bool in_order(std::string_view low, std::string_view middle, std::string_view high) {
  return low <= middle && middle <= high;
}

// Consumes a character class after its "[", and returns whether `character` is in it. Returns
// nothing if there is no "]": the bracket is then literal.
std::optional<bool> match_set(std::string_view& pattern, std::string_view character) {
  std::string_view rest = pattern;
  const bool none_of = rest.starts_with('!') || rest.starts_with('^');
  if (none_of) rest.remove_prefix(1);
  bool in_set = false;
  for (bool first = true; !rest.empty(); first = false) {
    std::string_view low = take_character(rest);
    if (low == "]" && !first) {
      pattern = rest;
      return in_set != none_of;
    }
    if (low == "\\" && !rest.empty()) low = take_character(rest);
    std::string_view high = low;
    if (rest.size() > 1 && rest[0] == '-' && rest[1] != ']') {
      rest.remove_prefix(1);
      high = take_character(rest);
      if (high == "\\" && !rest.empty()) high = take_character(rest);
    }
    in_set = in_set || in_order(low, character, high);
  }
  return std::nullopt;
}

// Consumes the pattern's first element, which is not a star, and returns whether it matches.
bool match_one(std::string_view& pattern, std::string_view character) {
  if (pattern.empty()) return false;
  std::string_view wanted = take_character(pattern);
  if (wanted == "?") return true;
  if (wanted == "[")
    if (const auto matched = match_set(pattern, character)) return *matched;
  if (wanted == "\\" && !pattern.empty()) wanted = take_character(pattern);
  return wanted == character;
}

}  // namespace

Result<std::string> remote_path(std::string_view typed) {
  if (typed.empty())
    return fail(Code::kInvalid,
                "the path is empty; write a path like /photos, or / for the root directory");
  if (typed == kPrefix)
    return fail(Code::kInvalid,
                "no path follows dogfs: (is a variable in it not set?); write dogfs:/ for the root "
                "directory");
  if (is_address(typed))
    return fail(Code::kInvalid,
                "{} is not a path of the cluster; write a path like /photos/dog.jpg", shown(typed));
  if (names_server(typed))
    return fail(Code::kInvalid,
                "{} names a server; give that with --cluster, and the path as in dogfs:/photos",
                shown(typed));
  std::string path;
  for (const auto name : names_of(without_prefix(typed))) {
    if (name == ".") continue;
    if (name == "..")
      return fail(Code::kInvalid,
                  "the path {} contains \"..\", which has no meaning here; write the path from the "
                  "root, as in /photos/dog.jpg",
                  shown(typed));
    path += '/';
    path += name;
  }
  if (path.empty()) return "/";
  TRY_VOID(metadata::parse_path(path));
  return path;
}

Result<std::string> created_remote_path(std::string_view typed) {
  TRY(path, remote_path(typed));
  if (typed.starts_with(kPrefix) || !names_other_machine(typed)) return path;
  return fail(Code::kInvalid,
              "{} looks like HOST:PATH; choose the cluster with --cluster. If it is a name in the "
              "cluster, write / before it",
              shown(typed));
}

Result<void> check_all_remote(std::span<const std::string> typed) {
  const auto prefixed = [](const std::string& path) { return path.starts_with(kPrefix); };
  const bool any_prefixed = std::ranges::any_of(typed, prefixed);
  for (const std::string& path : typed)
    if (!prefixed(path) && (any_prefixed || path == "." || path.starts_with("./")))
      return fail(Code::kInvalid,
                  "{} looks like a local path, and this command works within the cluster. For "
                  "local files use dogfs put or dogfs get; otherwise write dogfs: before each path",
                  shown(path));
  return {};
}

bool ends_with_dot(std::string_view typed) {
  const auto names = names_of(without_prefix(typed));
  return !names.empty() && names.back() == ".";
}

bool names_directory(std::string_view typed) {
  const std::string_view path = without_prefix(typed);
  return path.ends_with('/') || path.ends_with("/.") || path == ".";
}

Result<std::string> remote_destination(std::string_view typed, std::string_view from) {
  TRY(path, created_remote_path(typed));
  if (!names_directory(typed)) return path;
  const auto names = names_of(from);
  if (names.empty())
    return fail(Code::kInvalid, "{} cannot go into {}: it has no name of its own", from, path);
  return path_below(path, names.back());
}

bool is_pattern(std::string_view text) { return text.find_first_of(kWildcards) != text.npos; }

bool matches_pattern(std::string_view pattern, std::string_view name) {
  // The backtracking point: after a mismatch, the last star consumes one more character.
  std::optional<std::string_view> behind_star;
  std::string_view retry;
  while (!name.empty() || !pattern.empty()) {
    if (pattern.starts_with('*')) {
      pattern.remove_prefix(1);
      behind_star = pattern;
      retry = name;
      continue;
    }
    if (!name.empty() && match_one(pattern, take_character(name))) continue;
    if (!behind_star || retry.empty()) return false;
    take_character(retry);
    pattern = *behind_star;
    name = retry;
  }
  return true;
}

bool matches_path(std::string_view pattern, std::string_view path) {
  return std::ranges::equal(names_of(pattern), names_of(path), matches_pattern);
}

bool may_match_below(std::string_view pattern, std::string_view directory) {
  const auto wanted = names_of(pattern);
  const auto names = names_of(directory);
  return names.size() < wanted.size() &&
         std::ranges::mismatch(wanted, names, matches_pattern).in2 == names.end();
}

PathExpansion::PathExpansion(std::string_view pattern) {
  for (const auto name : names_of(pattern)) names_.emplace_back(name);
  places_.push_back({"/", 0});
}

std::optional<PathExpansion::Look> PathExpansion::next() {
  if (looked_at_ == places_.size()) return std::nullopt;
  Place place = std::move(places_[looked_at_++]);
  while (place.depth < names_.size() && !is_pattern(names_[place.depth]))
    place.path = path_below(place.path, names_[place.depth++]);
  return Look{
      .path = std::move(place.path), .lists = place.depth < names_.size(), .depth = place.depth};
}

void PathExpansion::found_entry(const Look& look, std::string_view name, bool is_directory) {
  const std::string& pattern = names_[look.depth];
  if (name.starts_with('.') && !pattern.starts_with('.')) return;
  if (!matches_pattern(pattern, name)) return;
  std::string path = path_below(look.path, name);
  if (look.depth + 1 == names_.size())
    paths_.push_back(std::move(path));
  else if (is_directory)
    places_.push_back({std::move(path), look.depth + 1});
}

}  // namespace dogfs::tool
