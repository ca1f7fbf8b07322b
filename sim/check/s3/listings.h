#pragma once
// Computes a page of an S3 listing, as the API reference defines ListObjectsV2, ListObjectVersions
// and ListMultipartUploads. Pure.

#include "sim/check/s3/bucket_state.h"

namespace dogfs::sim::model {

// Returns the valid pages for kList, kListVersions or kListUploads. Several are valid only when the
// listing resumes after a deleted version: its key's versions may then repeat, but not be skipped.
std::vector<Answer> list_pages(const BucketState& bucket, const Request& request);

}  // namespace dogfs::sim::model
