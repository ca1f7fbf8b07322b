#pragma once
// Whether a cluster can enforce object lock.

#include "nodes/gateway/s3/s3_call.h"

namespace dogfs::nodes::s3api {

// A cluster of an earlier version would store locks and not enforce them. kNotImplemented.
Task<Done> check_cluster_locks(const S3Call& call);

}  // namespace dogfs::nodes::s3api
