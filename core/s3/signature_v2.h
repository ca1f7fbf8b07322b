#pragma once
// Signature Version 2 of AWS. It is old, but boto3 and the AWS CLI 1 still presign URLs with it
// unless they are told otherwise. Pure: the caller brings the time and the secret. Described in
// the user guide of Amazon S3, "Signing and authenticating REST requests".

#include "core/s3/signature.h"

namespace dogfs::s3 {

struct AuthorizationV2 {
  std::string access_key;
  std::string signature;
  std::optional<std::string> expires;  // set only for a presigned URL
};

// Returns nothing if the request has no signature of this version.
Result<std::optional<AuthorizationV2>> read_authorization_v2(const SignedRequest& request);
// `host_bucket` is the bucket that the Host header names, if any.
Result<> verify_v2(const SignedRequest& request, const AuthorizationV2& authorization,
                   std::string_view host_bucket, std::string_view secret, int64_t now);

}  // namespace dogfs::s3
