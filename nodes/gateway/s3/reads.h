#pragma once
// Finds the object for operations that read an object or its tags, ACL or lock, so that all of
// them treat versions and delete markers alike. Plain functions.

#include "nodes/gateway/s3/s3_call.h"

namespace dogfs::nodes::s3api {

// The named version or the current version, which the answer's headers then name. A delete marker
// gives kNoSuchKey, or kMethodNotAllowed if the request names it.
Task<s3::Result<metadata::ObjectVersion>> find_object(S3Call& call, bool with_parts = false);

}  // namespace dogfs::nodes::s3api
