#pragma once
// What the headers of a request declare of its body, and bodies that are documents. Plain
// functions.

#include <string>

#include "nodes/gateway/s3/s3_call.h"

namespace dogfs::nodes::s3api {

// The size limit of a document, except lists of keys, parts or lifecycle rules (s3::kXmlBytesMax).
inline constexpr size_t kSettingBytesMax = 128 * limits::kKiB;

// Reads Content-MD5 and the checksum headers.
Done read_digests(const http::Headers& headers, ObjectBody::Expected& out);
// Length, framing and digests of an object or a part. kMissingContentLength, kEntityTooLarge.
s3::Result<ObjectBody::Expected> expected_bytes(const S3Call& call);

// All of the body, verified against its digests. Reserves the memory for parsing it, and `more`.
// kMaxMessageLengthExceeded.
Task<s3::Result<std::string>> read_document(S3Call& call, size_t bytes_max = kSettingBytesMax,
                                            uint64_t more = 0);
// Authorises the request, and then reads its body: for documents that supply no condition key.
Task<s3::Result<std::string>> admit_document(S3Call& call, size_t bytes_max = kSettingBytesMax);

}  // namespace dogfs::nodes::s3api
