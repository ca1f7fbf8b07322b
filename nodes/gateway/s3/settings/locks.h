#pragma once
// Object lock: a bucket's configuration, and the retention and legal hold of a version. The gateway
// only asks for locks; the metadata servers enforce them. Plain functions.

#include "nodes/gateway/s3/s3_call.h"

namespace dogfs::nodes::s3api {

// Returns kNotImplemented if the cluster is so old that it would store locks but not enforce them.
Task<Done> check_cluster_locks(S3Call& call);

}  // namespace dogfs::nodes::s3api
