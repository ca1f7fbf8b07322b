#include "core/s3/signature_v2.h"

#include <algorithm>
#include <array>
#include <map>

#include "core/base/error.h"
#include "core/http/date.h"
#include "core/http/percent.h"
#include "core/s3/checksums/digest.h"

namespace dogfs::s3 {
namespace {

constexpr auto kSubresources = std::to_array<std::string_view>({"accelerate",
                                                                "acl",
                                                                "attributes",
                                                                "cors",
                                                                "delete",
                                                                "encryption",
                                                                "legal-hold",
                                                                "lifecycle",
                                                                "location",
                                                                "logging",
                                                                "notification",
                                                                "object-lock",
                                                                "ownershipControls",
                                                                "partNumber",
                                                                "policy",
                                                                "policyStatus",
                                                                "publicAccessBlock",
                                                                "replication",
                                                                "requestPayment",
                                                                "restore",
                                                                "retention",
                                                                "select",
                                                                "tagging",
                                                                "uploadId",
                                                                "uploads",
                                                                "versionId",
                                                                "versioning",
                                                                "versions",
                                                                "website"});

// Signs every parameter that selects an operation, even if it is newer than Signature Version 2.
// Otherwise a presigned URL for one operation could be used for another.
std::string signed_query_v2(std::string_view text) {
  const http::Query given = http::parse_query(text).value_or(http::Query());
  const std::multimap<std::string, std::string> query(given.begin(), given.end());
  std::string out;
  for (const auto& [name, value] : query)
    if (std::ranges::count(kSubresources, name) > 0 || name.starts_with("response-"))
      out +=
          fmt::format("{}{}{}{}", out.empty() ? '?' : '&', name, value.empty() ? "" : "=", value);
  return out;
}

std::string signed_headers_v2(const http::Headers& headers) {
  std::map<std::string_view, std::string> sorted;
  for (const auto& [name, value] : headers) {
    if (!name.starts_with("x-amz-")) continue;
    const auto [place, first] = sorted.try_emplace(name);
    place->second += fmt::format("{}{}", first ? "" : ",", http::trimmed(value));
  }
  std::string out;
  for (const auto& [name, value] : sorted) out += fmt::format("{}:{}\n", name, value);
  return out;
}

Result<> check_time_v2(const http::Headers& headers, const AuthorizationV2& authorization,
                       int64_t now) {
  constexpr int64_t kSkewSecondsMax = int64_t{15} * 60;
  if (authorization.expires) {
    if (http::parse_integer(*authorization.expires) >= now) return {};
    return refuse(ErrorCode::kAccessDenied, "Request has expired");
  }
  const std::string_view date(headers.find("x-amz-date").value_or(headers.get("date")));
  const int64_t time = http::parse_http_date(date).value_or(-1);
  if (time < 0)
    return refuse(ErrorCode::kAccessDenied, "A signed request needs a valid Date or x-amz-date");
  if (std::abs(time - now) <= kSkewSecondsMax) return {};
  return refuse(ErrorCode::kRequestTimeTooSkewed,
                "The request was signed at {}, and the gateway's time is {}: correct the clocks",
                date, http::http_date(now));
}

}  // namespace

Result<std::optional<AuthorizationV2>> read_authorization_v2(const SignedRequest& request) {
  constexpr std::string_view kScheme = "AWS ";
  if (auto header = request.headers.find("authorization")) {
    if (!header->starts_with(kScheme)) return std::nullopt;
    header->remove_prefix(kScheme.size());
    const size_t colon = header->rfind(':');
    if (colon == std::string_view::npos)
      return refuse(ErrorCode::kInvalidArgument,
                    "The header Authorization must be AWS KEY:SIGNATURE");
    return AuthorizationV2{std::string(header->substr(0, colon)),
                           std::string(header->substr(colon + 1)), std::nullopt};
  }
  const http::Query query = http::parse_query(request.query).value_or(http::Query());
  const auto get = [&](std::string_view name) {
    return std::string(http::find(query, name).value_or(""));
  };
  if (!http::find(query, "AWSAccessKeyId")) return std::nullopt;
  return AuthorizationV2{get("AWSAccessKeyId"), get("Signature"), get("Expires")};
}

Result<> verify_v2(const SignedRequest& request, const AuthorizationV2& authorization,
                   std::string_view host_bucket, std::string_view secret, int64_t now) {
  const http::Headers& headers = request.headers;
  TRY_VOID(check_time_v2(headers, authorization, now));
  const std::string date(headers.has("x-amz-date") ? "" : headers.get("date"));
  const auto is_of = [&](const std::string& path) {
    const std::string text =
        fmt::format("{}\n{}\n{}\n{}\n{}{}{}", request.method, headers.get("content-md5"),
                    headers.get("content-type"), authorization.expires.value_or(date),
                    signed_headers_v2(headers), path, signed_query_v2(request.query));
    return equal_secrets(to_base64(hmac_sha1(secret, text)), authorization.signature);
  };
  const std::string path =
      fmt::format("{}{}{}", host_bucket.empty() ? "" : "/", host_bucket, request.path);
  // Clients sign a bucket with a slash behind it, and send it without.
  if (is_of(path) || (path.rfind('/') == 0 && is_of(path + '/'))) return {};
  return refuse(
      ErrorCode::kSignatureDoesNotMatch,
      "The signature (version 2) does not match. Check your key, or sign with version 4.");
}

}  // namespace dogfs::s3
