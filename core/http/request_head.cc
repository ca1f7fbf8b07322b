#include "core/http/request_head.h"

#include <algorithm>
#include <array>
#include <map>
#include <vector>

namespace dogfs::http {
namespace {

using CheckedHead = std::expected<void, HeadRefusal>;

std::unexpected<HeadRefusal> refuse_head(std::string reason, int status = 400) {
  return std::unexpected(HeadRefusal{.status = status, .reason = std::move(reason)});
}

// Whether the header may have only one value. If-Modified-Since and If-Unmodified-Since are not
// listed: repeats are joined, and then ignored as invalid dates (RFC 9110, 13.1.3).
bool is_singleton(std::string_view name) {
  constexpr auto kStandard = std::to_array<std::string_view>(
      {"authorization", "content-disposition", "content-length", "content-md5", "content-range",
       "content-type", "date", "expires", "if-range", "origin", "range", "referer"});
  constexpr auto kAmazonLists = std::to_array<std::string_view>(
      {"x-amz-meta-", "x-amz-grant-", "x-amz-object-attributes", "x-amz-optional-object-attributes",
       "x-amz-copy-source-if-match", "x-amz-copy-source-if-none-match", "x-amz-trailer",
       "x-amz-user-agent"});
  if (!name.starts_with("x-amz-")) return std::ranges::count(kStandard, name) > 0;
  return std::ranges::none_of(kAmazonLists, [&](auto list) { return name.starts_with(list); });
}

CheckedHead join_lines(const Headers& lines, Headers& out) {
  std::vector<Header> joined;
  std::map<std::string_view, size_t> places;
  for (const Header& line : lines) {
    const auto [place, first] = places.try_emplace(line.name, joined.size());
    if (!first && line.name == "host") return refuse_head("The request has two Host headers");
    if (!first && !is_singleton(line.name)) {
      joined[place->second].value += (line.name == "cookie" ? "; " : ",") + line.value;
      continue;
    }
    if (!first && joined[place->second].value != line.value)
      return refuse_head("The header " + line.name + " has two different values; send only one");
    joined.push_back(line);
  }
  for (const Header& header : joined) out.add(header.name, header.value);
  return {};
}

// The characters of uri-host and port (RFC 3986, 3.2.2).
bool is_authority(std::string_view text) {
  constexpr std::string_view kSigns = "-._~%!$&'()*+,;=:[]";
  return std::ranges::all_of(text, [&](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
           kSigns.contains(c);
  });
}

// Validates Host and the request target, and splits it into path and query (RFC 9112, 3.2).
CheckedHead read_target(const RawHead& raw, RequestHead& head) {
  if (!raw.http_1_0 && !head.headers.has("host"))
    return refuse_head("An HTTP/1.1 request needs a Host header");
  if (!is_authority(head.headers.get("host")))
    return refuse_head("The Host header must be HOST or HOST:PORT");
  std::string_view target = raw.target;
  const std::string start = lower_case(target.substr(0, 8));
  if (start.starts_with("http://") || start == "https://") {
    target.remove_prefix(start.find("//") + 2);
    const std::string_view authority = target.substr(0, target.find_first_of("/?"));
    if (authority.empty() || authority.starts_with(':') || !is_authority(authority))
      return refuse_head("The target of the request must name HOST or HOST:PORT, and no user");
    head.headers.set("host", authority);
    target.remove_prefix(authority.size());
  } else if (!target.starts_with('/') && (target != "*" || raw.method != "OPTIONS")) {
    return refuse_head("The target of the request must begin with a slash, http:// or https://");
  }
  const size_t question = std::min(target.find('?'), target.size());
  head.path = question == 0 ? "/" : target.substr(0, question);
  head.query = target.substr(std::min(question + 1, target.size()));
  return {};
}

// Validates Transfer-Encoding, and decides whether the body is chunked (RFC 9112, 6.1 and 6.3).
CheckedHead read_framing(const RawHead& raw, RequestHead& head) {
  const auto header = head.headers.find("transfer-encoding");
  if (!header) return {};
  if (raw.http_1_0) return refuse_head("HTTP/1.0 has no Transfer-Encoding; send Content-Length");
  if (head.headers.has("content-length"))
    return refuse_head("Send either Content-Length or Transfer-Encoding, not both");
  const std::string text = lower_case(*header);
  const auto codings = list_items(text);
  if (std::ranges::count(codings, "chunked") != 1 || codings.back() != "chunked")
    return refuse_head("Transfer-Encoding must end with chunked, and name it once");
  if (codings.size() > 1) return refuse_head("The only supported transfer coding is chunked", 501);
  head.chunked = true;
  return {};
}

}  // namespace

// Other expectations than 100-continue are ignored (RFC 9110, 10.1.1, allows that).
std::expected<RequestHead, HeadRefusal> check_head(const RawHead& raw) {
  RequestHead head;
  CheckedHead checked = join_lines(raw.lines, head.headers);
  if (checked) checked = read_target(raw, head);
  if (checked) checked = read_framing(raw, head);
  if (!checked) return std::unexpected(checked.error());
  const std::string expected = lower_case(head.headers.get("expect"));
  head.expects_continue =
      !raw.http_1_0 && std::ranges::count(list_items(expected), "100-continue") > 0;
  return head;
}

}  // namespace dogfs::http
