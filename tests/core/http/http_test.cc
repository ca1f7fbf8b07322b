// Tests the parsing of HTTP headers and URLs, with the examples of the standards.
#include "core/http/date.h"
#include "core/http/etag.h"
#include "core/http/percent.h"
#include "core/http/range.h"

#include "tests/doctest.h"

namespace dogfs::http {
namespace {

TEST_CASE("text is percent-encoded and comes back") {
  CHECK_EQ(percent_encode("a b/c?é~"), "a%20b%2Fc%3F%C3%A9~");
  CHECK_EQ(percent_encode("a/b", true), "a/b");
  CHECK_EQ(percent_decode("a%20b%2fc"), "a b/c");
  CHECK_EQ(percent_decode("a+b"), "a+b");
  CHECK_EQ(percent_decode("a+b", true), "a b");
  for (const char* wrong : {"%", "%2", "%zz", "a%+1"}) CHECK_FALSE(percent_decode(wrong));
}

TEST_CASE("a query is read in its order") {
  const auto query = parse_query("b=2&a&&c=%3D");
  REQUIRE(query);
  CHECK((*query == Query{{"b", "2"}, {"a", ""}, {"c", "="}}));
  CHECK_EQ(find(*query, "a"), "");
  CHECK_FALSE(find(*query, "d"));
  CHECK_FALSE(parse_query("a=%"));
}

TEST_CASE("dates are written and read") {
  constexpr int64_t kThen = 784'111'777;  // the example of RFC 9110
  CHECK_EQ(http_date(kThen), "Sun, 06 Nov 1994 08:49:37 GMT");
  CHECK_EQ(parse_http_date("Sun, 06 Nov 1994 08:49:37 GMT"), kThen);
  CHECK_EQ(iso_date(kThen, 5), "1994-11-06T08:49:37.005Z");
  CHECK_EQ(parse_iso_date("1994-11-06T08:49:37.005Z"), kThen);
  CHECK_EQ(parse_iso_date("1994-11-06T08:49:37Z"), kThen);
  CHECK_EQ(compact_date(kThen), "19941106T084937Z");
  CHECK_EQ(parse_compact_date("19941106T084937Z"), kThen);
  CHECK_EQ(http_date(-1), "Wed, 31 Dec 1969 23:59:59 GMT");
  for (const char* wrong : {"", "Sun, 06 Nov 1994 08:49:37", "Sun, 31 Feb 1994 08:49:37 GMT",
                            "Sun, 06 Foo 1994 08:49:37 GMT", "Sun, 06 Nov 1994 25:49:37 GMT"})
    CHECK_FALSE(parse_http_date(wrong));
  for (const char* wrong :
       {"", "1994-11-06T08:49:37", "1994-11-06T08:49:37.xZ", "1994-13-06T08:49:37Z"})
    CHECK_FALSE(parse_iso_date(wrong));
}

TEST_CASE("a range is cut to what there is") {
  struct Row {
    const char* header;
    uint64_t size;
    uint64_t offset;
    uint64_t length;
  };
  for (const Row& row : {Row{"bytes=0-9", 100, 0, 10}, Row{"bytes=90-", 100, 90, 10},
                         Row{"bytes=90-200", 100, 90, 10}, Row{"bytes=-5", 100, 95, 5},
                         Row{"bytes=-500", 100, 0, 100}, Row{"Bytes=99-99", 100, 99, 1},
                         Row{"bytes=0-99999999999999999999999", 100, 0, 100}}) {
    CAPTURE(row.header);
    const auto answer = parse_range(row.header, row.size);
    REQUIRE(answer.range);
    CHECK((*answer.range == ByteRange{row.offset, row.length}));
  }
  for (const char* behind : {"bytes=100-", "bytes=100-200", "bytes=-0"})
    CHECK(parse_range(behind, 100).unsatisfiable);
  CHECK(parse_range("bytes=-1", 0).unsatisfiable);
  for (const char* left_aside :
       {"", "lines=0-9", "bytes=5-1", "bytes=0-1,4-5", "bytes=a-b", "bytes=-"}) {
    CAPTURE(left_aside);
    const auto answer = parse_range(left_aside, 100);
    CHECK_FALSE(answer.range);
    CHECK_FALSE(answer.unsatisfiable);
  }
}

TEST_CASE("conditions are judged as their standard has it") {
  const CacheValidators there{.tag = "abc", .modified = 784'111'777};
  const auto judge = [&](const char* name, const char* value) {
    Headers headers;
    headers.add(name, value);
    return evaluate_read_preconditions(headers, there);
  };
  CHECK_EQ(judge("If-Match", "\"x\", \"abc\""), PreconditionResult::kGoOn);
  CHECK_EQ(judge("If-Match", "W/\"abc\""), PreconditionResult::kPreconditionFailed);
  CHECK_EQ(judge("If-Match", "\"x,abc,y\""), PreconditionResult::kPreconditionFailed);
  CHECK_EQ(judge("If-Match", "*"), PreconditionResult::kGoOn);
  CHECK_EQ(judge("If-Match", "\"x\""), PreconditionResult::kPreconditionFailed);
  CHECK_EQ(judge("If-None-Match", "W/\"abc\""), PreconditionResult::kNotModified);
  CHECK_EQ(judge("If-None-Match", "abc"), PreconditionResult::kNotModified);
  CHECK_EQ(judge("If-None-Match", "\"x\""), PreconditionResult::kGoOn);
  CHECK_EQ(judge("If-Modified-Since", "Sun, 06 Nov 1994 08:49:37 GMT"),
           PreconditionResult::kNotModified);
  CHECK_EQ(judge("If-Modified-Since", "Sun, 06 Nov 1994 08:49:36 GMT"), PreconditionResult::kGoOn);
  CHECK_EQ(judge("If-Modified-Since", "yesterday"), PreconditionResult::kGoOn);
  CHECK_EQ(judge("If-Unmodified-Since", "Sun, 06 Nov 1994 08:49:36 GMT"),
           PreconditionResult::kPreconditionFailed);
}

TEST_CASE("If-Range gives the range only for the same strong ETag or date") {
  const auto is_partial = [](const char* validator) {
    Headers headers;
    headers.add("range", "bytes=5-");
    headers.add("if-range", validator);
    return requested_range(headers, {.tag = "abc", .modified = 784'111'777}, 10).range.has_value();
  };
  CHECK(is_partial("\"abc\""));
  CHECK(is_partial("Sun, 06 Nov 1994 08:49:37 GMT"));
  for (const char* other : {"\"x\"", "W/\"abc\"", "*", "", "Sun, 06 Nov 1994 08:49:38 GMT"})
    CHECK_FALSE(is_partial(other));
}

TEST_CASE("a header cannot end its line") {
  Headers headers;
  headers.add("X-Name", "a\r\nset-cookie: b");
  CHECK_EQ(headers.get("x-name"), "a  set-cookie: b");
  headers.set("x-NAME", "c");
  CHECK_EQ(headers.size(), 1);
  CHECK_EQ(headers.get("x-name"), "c");
}

}  // namespace
}  // namespace dogfs::http
