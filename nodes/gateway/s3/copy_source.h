#pragma once
// The source of CopyObject and UploadPartCopy. It is a request of its own to the store, with its
// own bucket and its own decision. Plain functions.

#include <string_view>

#include "nodes/gateway/s3/s3_call.h"

namespace dogfs::nodes::s3api {

// Of the header x-amz-copy-source, "bucket/key?versionId=id"; without an `admit`.
s3::Result<ObjectRequest> read_copy_source(std::string_view header);

struct CopySource {
  ObjectRequest request;  // its `admit` refers to the call
  metadata::ObjectVersion object;
};
// With its rights, customer key and conditions checked. kInvalidRequest: the named version is a
// delete marker.
Task<s3::Result<CopySource>> find_copy_source(S3Call& call);
// The headers x-amz-copy-source-if-*. kPreconditionFailed.
Done check_source_conditions(const S3Call& call, const metadata::ObjectVersion& source);

void add_source_version_header(const S3Call& call, const CopySource& source);

}  // namespace dogfs::nodes::s3api
