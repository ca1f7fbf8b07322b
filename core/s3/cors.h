#pragma once
// A bucket's CORS rules, and the response headers that follow from them. Pure. The rules are those
// of the user guide of Amazon S3, "Using cross-origin resource sharing"; the headers those of the
// Fetch standard.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/http/headers.h"
#include "core/s3/error.h"

namespace dogfs::s3 {

struct CorsRule {
  std::string id;
  std::vector<std::string> origins;  // "https://*.example.org"; at most one wildcard each
  std::vector<std::string> methods;
  std::vector<std::string> headers;  // allowed request headers; at most one wildcard each
  std::vector<std::string> exposed;  // headers of answers that a page may read
  std::optional<uint64_t> max_age;   // seconds for which a browser may cache the preflight
};

// Parse and write the XML of a bucket's CORS configuration.
Result<std::vector<CorsRule>> read_cors(std::string_view text);
std::string write_cors(const std::vector<CorsRule>& rules);

// The parts of a cross-origin request that CORS rules are matched against.
struct CorsRequest {
  std::string_view origin;
  std::string_view method;
  std::string_view headers;  // the comma-separated headers that a preflight asks for
};
// The first rule that allows the request, or null.
const CorsRule* find_rule(const std::vector<CorsRule>& rules, const CorsRequest& request);
// The CORS response headers for a request that `rule` allows.
http::Headers cors_headers(const CorsRule& rule, const CorsRequest& request);

}  // namespace dogfs::s3
