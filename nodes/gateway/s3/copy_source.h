#pragma once
// The source of CopyObject and UploadPartCopy. It is a request of its own to the store, with its
// own bucket and its own authorisation. Plain functions.

#include <string_view>

#include "nodes/gateway/s3/s3_call.h"

namespace dogfs::nodes::s3api {

// Parses the header x-amz-copy-source, "bucket/key?versionId=id". The result has no `admit`.
s3::Result<ObjectRequest> read_copy_source(std::string_view header);

struct CopySource {
  ObjectRequest request;  // its authorisation callback holds a reference to the S3Call
  metadata::ObjectVersion object;
};
// Finds the source, and checks the right to read it, its customer key and its preconditions.
// kInvalidRequest: the named version is a delete marker.
Task<s3::Result<CopySource>> find_copy_source(S3Call& call);
// Checks the headers x-amz-copy-source-if-*. kPreconditionFailed.
Done check_source_conditions(const S3Call& call, const metadata::ObjectVersion& source);

void add_source_version_header(const S3Call& call, const CopySource& source);

}  // namespace dogfs::nodes::s3api
