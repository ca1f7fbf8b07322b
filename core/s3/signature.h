#pragma once
// Signature Version 4 of AWS, as S3 uses it: verifies that a request was signed with the secret of
// an access key. The signature is in headers, in the query of a presigned URL, or in the fields of
// a form. Pure: the caller brings the time and the secret. Described in the API reference of Amazon
// S3, "Authenticating Requests (AWS Signature Version 4)".

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/http/headers.h"
#include "core/http/percent.h"
#include "core/s3/error.h"
#include "core/s3/policy/form_policy.h"

namespace dogfs::s3 {

// The credential scope. A secret never signs directly, only through a key derived for one day.
struct Scope {
  std::string date;  // such as "20130524"
  std::string region;
  std::string service;
  std::string text() const;  // "20130524/us-east-1/s3/aws4_request"
  bool operator==(const Scope&) const = default;
};
std::string signing_key(std::string_view secret, const Scope& scope);

struct Authorization {
  std::string access_key;
  Scope scope;
  std::string time;  // the time of signing, such as "20130524T000000Z"
  std::vector<std::string> signed_headers;
  std::string signature;
  std::string payload;  // the x-amz-content-sha256 value: a digest, or e.g. "UNSIGNED-PAYLOAD"
  std::optional<uint64_t> expires;  // the lifetime of a presigned URL, in seconds
};

struct SignedRequest {
  std::string_view method;
  std::string_view path;   // as received, still percent-encoded
  std::string_view query;  // as received, still percent-encoded
  const http::Headers& headers;
  // Other services than S3 sign the digest of the body without sending it in a header.
  std::string_view service = "s3";
  std::string_view body_digest = {};
};

// Parses the request's signature. Returns nothing if it is unsigned, and an error if malformed.
Result<std::optional<Authorization>> read_authorization(const SignedRequest& request);
// Refuses a request that was not signed with that key, or is too old at `now` (seconds).
Result<> verify(const SignedRequest& request, const Authorization& authorization,
                std::string_view signing_key, int64_t now);

// Computes the signature of an outgoing request.
std::string sign(const SignedRequest& request, const Authorization& authorization,
                 std::string_view signing_key);
// Parses the signature of a form's policy; returns nothing if it is unsigned. A scope without a
// date means Signature Version 2, which forms may still use, and which signs with the raw secret.
Result<std::optional<Authorization>> read_form_authorization(const FormFields& fields);
// Signs a POST policy in its base64 form. `key` is the signing key, or for Version 2 the secret.
std::string sign_policy(std::string_view policy, const Authorization& authorization,
                        std::string_view key);
Result<> verify_policy(std::string_view policy, const Authorization& authorization,
                       std::string_view key);

}  // namespace dogfs::s3
