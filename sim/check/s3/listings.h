#pragma once
// One page of each listing of S3, as the API reference has ListObjectsV2, ListObjectVersions and
// ListMultipartUploads. Pure.

#include "sim/check/s3/bucket_state.h"

namespace dogfs::sim::model {

// The pages that are right for a kList, kListVersions or kListUploads. There are several only
// behind a version that is gone: then versions of its key may be repeated, and none may be skipped.
std::vector<Answer> list_pages(const BucketState& bucket, const Request& request);

}  // namespace dogfs::sim::model
