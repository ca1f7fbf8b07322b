#pragma once
// The access checks of the REST API: each has the action and the facts of the S3 request that would
// do the same. The call outlives every ObjectRequest that is made here.

#include <string>

#include "nodes/gateway/rest/files/places.h"

namespace dogfs::nodes::rest {

enum class AccessSubject : uint8_t { kPresentObject, kNewObject };

// Call within ObjectRequest::admit. A refusal names the caller, the path and the action.
Task<s3::Result<>> check_action(RestCall& call, std::string action, ObjectRequest& request,
                                AccessFacts facts,
                                AccessSubject subject = AccessSubject::kPresentObject);
// Like check_action(), as a bool. `request.bucket` must be set. A missing object gives false.
Task<Result<bool>> allows(RestCall& call, std::string action, ObjectRequest& request);
// Whether the action would be allowed for an object with these labels, whatever is at its key now.
Task<Result<bool>> would_allow(RestCall& call, std::string action, ObjectRequest request,
                               Labels labels);

// A request that needs one action. An empty key means the bucket.
ObjectRequest request_for(RestCall& call, BucketKey object, std::string action);
ObjectRequest request_for(RestCall& call, BucketKey object, std::string action, AccessFacts facts);
// A request that makes an object or a multipart upload with these labels, with S3's ownership.
ObjectRequest creation_request(RestCall& call, BucketKey object, const Labels& labels,
                               AccessFacts facts);
// The facts of a request that makes an object in one step. `conditions` are as the store gets them.
AccessFacts creation_facts(const RestCall& call, const metadata::ObjectConditions& conditions);
void add_condition_facts(const metadata::ObjectConditions& conditions, AccessFacts& facts);

// The facts of a listing of one level below `prefix`, with the call's limit if it has one.
AccessFacts listing_facts(const RestCall& call, std::string prefix);
Task<Result<bool>> may_list(RestCall& call, BucketPointer bucket, std::string prefix);
// Whether some listing that the caller may ask for shows the key.
Task<Result<bool>> may_see(RestCall& call, BucketPointer bucket, std::string key);

// Whether the caller can tell that the path is a directory. For all others it is only a key, so
// that no answer tells of directories that a listing would hide.
Task<Result<bool>> is_known_directory(RestCall& call, std::string path);

}  // namespace dogfs::nodes::rest
