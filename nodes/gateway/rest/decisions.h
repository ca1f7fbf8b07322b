#pragma once
// The access checks of the REST API: each uses the policy action and condition keys of the
// equivalent S3 request. The RestCall outlives every ObjectRequest that is made here.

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

// Builds a request that is authorised for one policy action. An empty key means the bucket.
ObjectRequest request_for(RestCall& call, BucketKey object, std::string action);
ObjectRequest request_for(RestCall& call, BucketKey object, std::string action, AccessFacts facts);
// A request that makes an object or a multipart upload with these labels, with S3's ownership.
ObjectRequest creation_request(RestCall& call, BucketKey object, const Labels& labels,
                               AccessFacts facts);
// The policy condition keys of a request that creates an object in one step, under `conditions`.
AccessFacts creation_facts(const RestCall& call, const metadata::ObjectConditions& conditions);
void add_condition_facts(const metadata::ObjectConditions& conditions, AccessFacts& facts);

// The policy condition keys of a listing of one level below `prefix`, with the call's limit.
AccessFacts listing_facts(const RestCall& call, std::string prefix);
Task<Result<bool>> may_list(RestCall& call, BucketPointer bucket, std::string prefix);
// Whether some listing that the caller may ask for shows the key.
Task<Result<bool>> may_see(RestCall& call, BucketPointer bucket, std::string key);

// Whether the path is a directory that the caller may know of. Otherwise it is treated as a plain
// key, so that no response reveals a directory that a listing would hide.
Task<Result<bool>> is_known_directory(RestCall& call, std::string path);

}  // namespace dogfs::nodes::rest
