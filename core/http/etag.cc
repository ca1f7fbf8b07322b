#include "core/http/etag.h"

#include <algorithm>

#include "core/http/date.h"

namespace dogfs::http {

bool names_tag(std::string_view list, std::string_view tag) {
  while (!list.empty()) {
    const size_t comma = std::min(list.find(','), list.size());
    std::string_view one = trimmed(list.substr(0, comma));
    list.remove_prefix(std::min(comma + 1, list.size()));
    if (one == "*") return true;
    if (one.starts_with("W/")) one.remove_prefix(2);
    // Clients of S3 leave the quotes away.
    if (one.size() >= 2 && one.starts_with('"') && one.ends_with('"'))
      one = one.substr(1, one.size() - 2);
    if (one == tag) return true;
  }
  return false;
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
    if (!names_tag(*match, there.tag)) return Verdict::kPreconditionFailed;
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

}  // namespace dogfs::http
