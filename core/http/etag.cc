#include "core/http/etag.h"

#include <algorithm>

#include "core/http/date.h"

namespace dogfs::http {
namespace {

bool is_same_tag(std::string_view given, std::string_view tag, EtagComparison comparison) {
  if (given.starts_with("W/")) {
    if (comparison == EtagComparison::kStrong) return false;
    given.remove_prefix(2);
  }
  // S3 clients may omit the quotes.
  if (given.size() >= 2 && given.starts_with('"') && given.ends_with('"'))
    given = given.substr(1, given.size() - 2);
  return given == tag;
}

}  // namespace

bool etag_list_matches(std::string_view list, std::string_view tag, EtagComparison comparison) {
  return std::ranges::any_of(list_items(list), [&](std::string_view item) {
    return item == "*" || is_same_tag(item, tag, comparison);
  });
}

PreconditionResult evaluate_read_preconditions(const Headers& headers, const CacheValidators& there,
                                               std::string_view prefix) {
  const auto find = [&](std::string_view name) {
    std::string key(prefix);
    return headers.find(key += name);
  };
  const auto date = [&](std::string_view name) -> std::optional<int64_t> {
    const auto text = find(name);
    return text ? parse_http_date(*text) : std::nullopt;
  };
  if (const auto match = find("if-match")) {
    if (!etag_list_matches(*match, there.tag, EtagComparison::kStrong))
      return PreconditionResult::kPreconditionFailed;
  } else if (const auto since = date("if-unmodified-since")) {
    if (there.modified > *since) return PreconditionResult::kPreconditionFailed;
  }
  if (const auto none = find("if-none-match")) {
    if (etag_list_matches(*none, there.tag)) return PreconditionResult::kNotModified;
  } else if (const auto since = date("if-modified-since")) {
    if (there.modified <= *since) return PreconditionResult::kNotModified;
  }
  return PreconditionResult::kGoOn;
}

RangeAnswer requested_range(const Headers& headers, const CacheValidators& there, uint64_t size) {
  const auto known = headers.find("if-range");
  if (known && !is_same_tag(trimmed(*known), there.tag, EtagComparison::kStrong) &&
      parse_http_date(*known) != there.modified)
    return {};
  return parse_range(headers.get("range"), size);
}

}  // namespace dogfs::http
