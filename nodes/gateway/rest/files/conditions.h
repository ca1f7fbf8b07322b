#pragma once
// If-Match and If-None-Match of a request that writes (RFC 9110, 13.1). The log entry checks them:
// for an object by its ETag, for any other file by the version that had this ETag.

#include <optional>
#include <string>
#include <string_view>

#include "nodes/gateway/rest/rest_call.h"

namespace dogfs::nodes::rest {

// Parses If-Match and If-None-Match. Returns kInvalid if they are malformed.
Result<metadata::ObjectConditions> conditions_of(const RestCall& call);
// Whether the request's If-Match and If-None-Match hold. `etag` is absent if there is no file.
bool conditions_hold(const RestCall& call, const std::optional<std::string>& etag);
bool has_conditions(const RestCall& call);
// Builds the error for a failed precondition, and sets the HTTP status 412.
Error failed_condition(RestCall& call, std::string_view path);
// The error of a conditional write to an object.
Error write_error(RestCall& call, const s3::Error& error, const ObjectRequest& request);

// The ETag of a file outside all buckets, from the result of Client::stat().
std::string file_etag(const metadata::Attributes& attributes);
// For a file outside all buckets: returns the version that meets the request's conditions, or
// nothing if there is no file and that meets them.
Task<Result<std::optional<metadata::FileVersion>>> version_meeting_conditions(RestCall& call);

}  // namespace dogfs::nodes::rest
