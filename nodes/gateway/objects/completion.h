#pragma once
// Computes the result of a multipart upload by S3's rules: the object's ETag, its checksum and its
// list of parts. Pure.

#include "nodes/gateway/objects/object_store.h"

namespace dogfs::nodes {

// A label of an upload and its object. It holds, as a query string, the headers of the initiating
// request that policies can test and that no other label stores.
inline constexpr std::string_view kFirstHeadersLabel = "s3.first-headers";

// Holds the ETag of an upload whose parts are joined in several steps, below kObjectRowsVersion.
inline constexpr std::string_view kJoiningLabel = "s3.joining";

// The MD5 of the parts' MD5s, and their number.
std::string multipart_etag(const std::vector<s3::CompletedPart>& parts);

// The operation that completes the upload; the caller sets its `to`. The checksums of the parts are
// left out if the object's labels would have more than `label_bytes`. kInvalidPart,
// kEntityTooSmall, kBadDigest, kInvalidRequest.
s3::Result<metadata::CompleteMultipart> plan_completion(const metadata::PartListing& upload,
                                                        const Completion& asked,
                                                        size_t label_bytes);

}  // namespace dogfs::nodes
