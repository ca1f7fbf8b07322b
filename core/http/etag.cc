#include "core/http/etag.h"

#include <algorithm>

#include "core/http/date.h"

namespace dogfs::http {
namespace {

bool is_same_tag(std::string_view given, std::string_view tag, Comparison comparison) {
  if (given.starts_with("W/")) {
    if (comparison == Comparison::kStrong) return false;
    given.remove_prefix(2);
  }
  // S3 clients may omit the quotes.
  if (given.size() >= 2 && given.starts_with('"') && given.ends_with('"'))
    given = given.substr(1, given.size() - 2);
  return given == tag;
}

}  // namespace

bool names_tag(std::string_view list, std::string_view tag, Comparison comparison) {
  return std::ranges::any_of(list_items(list), [&](std::string_view item) {
    return item == "*" || is_same_tag(item, tag, comparison);
  });
}

Verdict judge_read(const Headers& headers, const Validators& there, std::string_view prefix) {
  const auto find = [&](std::string_view name) {
    std::string key(prefix);
    return headers.find(key += name);
  };
  const auto date = [&](std::string_view name) -> std::optional<int64_t> {
    const auto text = find(name);
    return text ? parse_http_date(*text) : std::nullopt;
  };
  if (const auto match = find("if-match")) {
    if (!names_tag(*match, there.tag, Comparison::kStrong)) return Verdict::kPreconditionFailed;
  } else if (const auto since = date("if-unmodified-since")) {
    if (there.modified > *since) return Verdict::kPreconditionFailed;
  }
  if (const auto none = find("if-none-match")) {
    if (names_tag(*none, there.tag)) return Verdict::kNotModified;
  } else if (const auto since = date("if-modified-since")) {
    if (there.modified <= *since) return Verdict::kNotModified;
  }
  return Verdict::kGoOn;
}

RangeAnswer requested_range(const Headers& headers, const Validators& there, uint64_t size) {
  const auto known = headers.find("if-range");
  if (known && !is_same_tag(trimmed(*known), there.tag, Comparison::kStrong) &&
      parse_http_date(*known) != there.modified)
    return {};
  return parse_range(headers.get("range"), size);
}

}  // namespace dogfs::http
