#pragma once
// What other operations need of object lock: which lock a new object gets, who may ask for one,
// and how a governance retention is bypassed. The metadata enforce locks; the handlers that read
// and set them are in s3_handlers.h.

#include "nodes/gateway/objects/object_labels.h"
#include "nodes/gateway/objects/object_place.h"

namespace dogfs::nodes::s3api {

// A cluster of an earlier version would store locks and not enforce them. kNotImplemented.
Task<s3::Result<>> check_cluster_locks(S3Call& call);
// The labels for the object that the call stores: by its headers, else by the bucket's default.
s3::Result<Labels> lock_of_new_object(const S3Call& call, const Labels& bucket);
// To store a locked object takes the right to lock one. kAccessDenied.
Task<s3::Result<>> authorize_lock_headers(S3Call& call);
// Takes a governance retention away, if the request asks for that. kAccessDenied.
Task<s3::Result<>> bypass_governance(S3Call& call, std::string key, FoundObject object);
// For who may see them.
Task<> add_lock_headers(S3Call& call, Labels labels);

}  // namespace dogfs::nodes::s3api
