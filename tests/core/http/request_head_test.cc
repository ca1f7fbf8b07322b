// The rules of RFC 9112 for the head of a request.
#include "core/http/request_head.h"

#include "tests/doctest.h"

namespace dogfs::http {
namespace {

auto head_of(const std::string& target, const std::vector<Header>& lines, bool http_1_0 = false) {
  RawHead raw{.method = "PUT", .target = target, .http_1_0 = http_1_0};
  for (const Header& line : lines) raw.lines.add(line.name, line.value);
  return check_head(raw);
}

int status_with(std::vector<Header> lines, bool http_1_0 = false) {
  lines.push_back({"host", "h"});
  const auto head = head_of("/", lines, http_1_0);
  return head ? 200 : head.error().status;
}

TEST_CASE("a target in absolute form replaces Host") {
  const RequestHead head = head_of("HTTP://a:90/b/k?x=/y", {{"host", "other"}}).value();
  CHECK_EQ(head.headers.get("host"), "a:90");
  CHECK_EQ(head.path, "/b/k");
  CHECK_EQ(head.query, "x=/y");
  CHECK_EQ(head_of("https://[::1]?x", {{"host", "h"}}).value().path, "/");
  for (const char* target : {"http:///b", "http://user@a/b", "ftp://a/b", "a:80", "*", "?x"})
    CHECK_FALSE(head_of(target, {{"host", "h"}}).has_value());
}

TEST_CASE("HTTP/1.1 needs exactly one valid Host") {
  CHECK_FALSE(head_of("/", {}).has_value());
  CHECK(head_of("/", {}, true).has_value());
  CHECK_FALSE(head_of("/", {{"host", "a/b"}}).has_value());
  CHECK_EQ(status_with({{"Host", "h"}}), 400);
}

TEST_CASE("chunked is the only transfer coding, and stands alone") {
  const std::string name = "transfer-encoding";
  CHECK_EQ(status_with({{name, "Chunked"}}), 200);
  CHECK_EQ(status_with({{name, "gzip, chunked"}}), 501);
  CHECK_EQ(status_with({{name, "gzip"}, {name, "chunked"}}), 501);
  for (const char* codings : {"", "gzip", "chunked, gzip", "chunked, chunked"})
    CHECK_EQ(status_with({{name, codings}}), 400);
  CHECK_EQ(status_with({{name, "chunked"}, {"content-length", "1"}}), 400);
  CHECK_EQ(status_with({{name, "chunked"}}, true), 400);
}

TEST_CASE("repeated lines are one list, and a singleton has one value") {
  for (const char* name : {"cache-control", "if-match", "x-amz-meta-a", "x-amz-grant-read"})
    CHECK_EQ(head_of("/", {{name, "a"}, {"host", "h"}, {name, "b"}}).value().headers.get(name),
             "a,b");
  for (const char* name : {"authorization", "content-type", "range", "x-amz-copy-source"}) {
    CHECK_EQ(status_with({{name, "a"}, {name, "b"}}), 400);
    CHECK_EQ(status_with({{name, "a"}, {name, "a"}}), 200);
  }
}

TEST_CASE("100-continue counts in a list, and not in HTTP/1.0") {
  const std::vector<Header> lines = {{"host", "h"}, {"expect", "other, 100-Continue"}};
  CHECK(head_of("/", lines).value().expects_continue);
  CHECK_FALSE(head_of("/", lines, true).value().expects_continue);
}

}  // namespace
}  // namespace dogfs::http
