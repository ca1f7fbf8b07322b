#pragma once
// What reads and writes of objects tell of the lifecycle of their bucket. The handlers that set
// its rules are in s3_handlers.h, and lifecycle_sweeper.h carries the rules out. What a gateway
// has read of them counts for a second.

#include "nodes/gateway/objects/object_labels.h"
#include "nodes/gateway/s3/s3_call.h"

namespace dogfs::nodes::s3api {

// x-amz-expiration, if a rule will end the latest object of the call's key.
Task<> add_expiration_header(S3Call& call, Labels labels, uint64_t size, int64_t modified);

}  // namespace dogfs::nodes::s3api
