#include "core/s3/known_parameters.h"

#include <string>

#include "tests/doctest.h"

namespace dogfs::s3 {
namespace {

std::string unknown_in(std::string_view method, std::string_view query,
                       std::string_view header = "accept", std::string_view value = "1") {
  constexpr KnownParameters kKnown{"prefix list-type=2",
                                   {"x-amz-meta-* if-match", "if-none-match=*"}};
  http::Headers headers;
  headers.add(header, value);
  const auto unknown = find_unknown(kKnown, method, http::parse_query(query).value(), headers);
  return unknown ? unknown->text() : "";
}

TEST_CASE("a parameter is known by its whole name, its case and its value") {
  CHECK_EQ(unknown_in("GET", "prefix=a&list-type=2"), "");
  CHECK_EQ(unknown_in("GET", "prefix=a&pre"), "the query parameter pre");
  CHECK_EQ(unknown_in("GET", "Prefix"), "the query parameter Prefix");
  CHECK_EQ(unknown_in("GET", "=1"), "the query parameter ");
  CHECK_EQ(unknown_in("GET", "list-type=3"), "the query parameter list-type with the value '3'");
  CHECK_EQ(unknown_in("GET", "a%0D%0A%FF"), "the query parameter a%0D%0A%FF");
}

TEST_CASE("names for signing and tracing are always known") {
  CHECK_EQ(unknown_in("PUT", "x-id=PutObject&X-Amz-Signature=0&AWSAccessKeyId=a&Expires=1"), "");
  for (const char* header : {"x-amz-user-agent", "x-amzn-trace-id", "amz-sdk-request", "x-amz-te"})
    CHECK_EQ(unknown_in("PUT", "", header), "");
}

TEST_CASE("x-amz names are checked as headers, also in the query") {
  CHECK_EQ(unknown_in("PUT", "X-Amz-Meta-A=1", "x-amz-meta-b"), "");
  CHECK_EQ(unknown_in("PUT", "", "x-amz-mfa"), "the header x-amz-mfa");
  CHECK_EQ(unknown_in("PUT", "x-amz-mfa=1"), "the query parameter x-amz-mfa");
  CHECK_EQ(unknown_in("PUT", "x-amz-meta-a%20b=1"), "the query parameter x-amz-meta-a%20b");
}

TEST_CASE("a write is refused for a condition that it would ignore, and a read is not") {
  CHECK_EQ(unknown_in("PUT", "", "if-match"), "");
  CHECK_EQ(unknown_in("PUT", "", "if-none-match", "*"), "");
  CHECK_EQ(unknown_in("PUT", "", "if-none-match"), "the header if-none-match with the value '1'");
  CHECK_EQ(unknown_in("DELETE", "", "if-unmodified-since"), "the header if-unmodified-since");
  CHECK_EQ(unknown_in("GET", "", "if-unmodified-since"), "");
}

}  // namespace
}  // namespace dogfs::s3
