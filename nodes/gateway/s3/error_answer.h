#pragma once
// Errors as S3 sends them: status, code, message, and the elements that name what was refused.
// Plain functions.

#include "nodes/gateway/s3/s3_call.h"

namespace dogfs::nodes::s3api {

// Adds the bucket, key or version that the error's code speaks of, unless the error has details.
s3::Error with_names(s3::Error error, const ObjectRequest& request);

// Sends the error response. If a response has already begun, only records the error.
Task<> answer_error(S3Call& call, s3::Error error);

}  // namespace dogfs::nodes::s3api
