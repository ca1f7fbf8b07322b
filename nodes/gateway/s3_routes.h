#pragma once
// Which operation of the S3 API a request is: a table of methods and parameters. What has no row is
// not there.

#include "nodes/gateway/s3_call.h"

namespace dogfs::nodes {

using S3Handler = Task<s3::Result<>> (*)(S3Call& call);

// Null: no operation that is implemented.
S3Handler find_handler(const S3Call& call);

}  // namespace dogfs::nodes
