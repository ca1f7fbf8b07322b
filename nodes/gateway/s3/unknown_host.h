#pragma once
// Requests to a host that --domain does not cover. Such a host is either the gateway's own name, or
// has a bucket in front of that name, and the request does not say which. The path names the bucket
// then; these functions limit the harm if the client meant the host. Plain functions.

#include <string>
#include <vector>

#include "nodes/gateway/s3/s3_call.h"

namespace dogfs::nodes::s3api {

// Returns kInvalidRequest if the client probably put the bucket into an unknown host name, so that
// the start of its key would be taken for the bucket. For `own_names`, see S3Options.
Task<Done> check_unknown_host(S3Call& call, std::vector<std::string> own_names);

// Adds a hint about --domain to an error that a virtual-hosted request may have caused.
s3::Error with_host_advice(const S3Call& call, s3::Error error);

}  // namespace dogfs::nodes::s3api
