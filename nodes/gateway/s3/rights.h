#pragma once
// Checks the permissions that the table in operations.h lists for an S3 call. The ObjectStore runs
// these checks as ObjectRequest::admit, so they hold at the moment of the read or the log entry.
// Plain functions; all give kAccessDenied, and the errors of Access.

#include <functional>
#include <string>

#include "nodes/gateway/s3/operations.h"

namespace dogfs::nodes::s3api {

using AdmissionCheck = std::function<Task<Done>(ObjectRequest& request)>;

// Makes each ObjectStore call with `call.request` check the operation's permissions, and then run
// `further`, for other checks of the bucket's settings. Discards any earlier authorisation.
void guard(S3Call& call, AdmissionCheck further = {});

// Checks the rights on the request's bucket or object, and x-amz-expected-bucket-owner.
Task<Done> check_rights(S3Call& call, ObjectRequest& request, AccessFacts facts);
// Checks the rights on the source of a copy, and x-amz-source-expected-bucket-owner.
Task<Done> check_source_rights(S3Call& call, ObjectRequest& source);
// Checks the rights that concern no bucket (ActionSubject::kAccount).
Done check_account_rights(const S3Call& call);
// Whether the response may include the headers of `object` that `action` protects.
Task<bool> may_show(S3Call& call, std::string action, metadata::ObjectVersion object);

// Refuses a request whose header names another owner than the bucket's.
Done check_expected_owner(const S3Call& call, const Bucket& bucket,
                          std::string_view header = "x-amz-expected-bucket-owner");

}  // namespace dogfs::nodes::s3api
