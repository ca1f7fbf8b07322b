// Tests CORS: which rule admits a request from another origin, and the response headers.
#include "core/s3/cors.h"

#include "tests/doctest.h"

namespace dogfs::s3 {
namespace {

constexpr std::string_view kRules =
    "<CORSConfiguration><CORSRule><ID>1</ID><AllowedMethod>GET</AllowedMethod>"
    "<AllowedMethod>PUT</AllowedMethod><AllowedOrigin>https://*.example.org</AllowedOrigin>"
    "<AllowedHeader>x-amz-*</AllowedHeader><ExposeHeader>ETag</ExposeHeader>"
    "<MaxAgeSeconds>60</MaxAgeSeconds></CORSRule><CORSRule><AllowedMethod>GET</AllowedMethod>"
    "<AllowedOrigin>*</AllowedOrigin></CORSRule></CORSConfiguration>";

TEST_CASE("the first rule that fits counts") {
  const auto rules = read_cors(kRules);
  REQUIRE(rules);
  REQUIRE_EQ(rules->size(), 2);
  const auto find = [&](std::string_view origin, std::string_view method,
                        std::string_view headers = "") {
    return find_rule(*rules, {.origin = origin, .method = method, .headers = headers});
  };
  const CorsRule* first = rules->data();
  CHECK_EQ(find("https://a.example.org", "PUT"), first);
  CHECK_EQ(find("https://a.example.org", "PUT", "X-Amz-Date, x-amz-acl"), first);
  CHECK_EQ(find("https://a.example.org", "PUT", "X-Amz-Date,Range"), nullptr);
  std::string many;
  for (size_t i = 0; i <= http::kHeadersMax; ++i) many += "x-amz-a,";
  CHECK_EQ(find("https://a.example.org", "PUT", many), nullptr);
  CHECK_EQ(find("https://.example.org", "GET"), first);
  CHECK_EQ(find("https://example.org", "GET"), first + 1);
  CHECK_EQ(find("https://example.org", "PUT"), nullptr);
  CHECK_EQ(find("https://a.example.org", "DELETE"), nullptr);
}

TEST_CASE("a browser is told what the rule says") {
  const auto rules = read_cors(kRules);
  REQUIRE(rules);
  const CorsRequest request{
      .origin = "https://a.example.org", .method = "PUT", .headers = "x-amz-a"};
  const http::Headers some = cors_headers(rules->at(0), request);
  CHECK_EQ(some.get("access-control-allow-origin"), "https://a.example.org");
  CHECK_EQ(some.get("access-control-allow-methods"), "GET, PUT");
  CHECK_EQ(some.get("access-control-allow-headers"), "x-amz-a");
  CHECK_EQ(some.get("access-control-expose-headers"), "ETag");
  CHECK_EQ(some.get("access-control-max-age"), "60");
  const http::Headers any = cors_headers(rules->at(1), request);
  CHECK_EQ(any.get("access-control-allow-origin"), "*");
  CHECK_FALSE(any.has("access-control-allow-credentials"));
}

TEST_CASE("rules come back as they were, and wrong ones are refused") {
  const auto rules = read_cors(kRules);
  REQUIRE(rules);
  const std::string written = write_cors(*rules);
  CHECK_EQ(write_cors(read_cors(written).value()), written);
  const auto refused = [](std::string_view rule) {
    return read_cors(
               fmt::format("<CORSConfiguration><CORSRule>{}</CORSRule></CORSConfiguration>", rule))
        .error()
        .code;
  };
  const std::string origin = "<AllowedOrigin>*</AllowedOrigin>";
  CHECK_EQ(refused(origin), ErrorCode::kInvalidRequest);
  CHECK_EQ(refused(origin + "<AllowedMethod>PATCH</AllowedMethod>"), ErrorCode::kInvalidRequest);
  CHECK_EQ(refused("<AllowedOrigin>*.*</AllowedOrigin><AllowedMethod>GET</AllowedMethod>"),
           ErrorCode::kInvalidRequest);
  CHECK_EQ(read_cors("<CORSConfiguration/>").error().code, ErrorCode::kInvalidRequest);
  CHECK_EQ(read_cors("").error().code, ErrorCode::kMalformedXml);
}

}  // namespace
}  // namespace dogfs::s3
