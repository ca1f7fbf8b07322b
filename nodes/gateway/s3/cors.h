#pragma once
// What browsers are told when a page of another origin uses a bucket. The rules are a label of the
// bucket's directory.

#include "nodes/gateway/s3/s3_call.h"

namespace dogfs::nodes::s3api {

// Adds to the answer what the bucket's rules say of a request from another origin. Of a refusal
// too: a page could not read it else.
Task<> add_cors_headers(S3Call& call);
// OPTIONS: a browser asks before it sends a request. Nobody signs that.
Task<s3::Result<>> answer_preflight(S3Call& call);

}  // namespace dogfs::nodes::s3api
