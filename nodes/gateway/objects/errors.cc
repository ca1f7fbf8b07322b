#include "nodes/gateway/objects/errors.h"

#include "core/rpc/overload.h"

namespace dogfs::nodes {

s3::Error to_s3_error(const Error& error) {
  using s3::ErrorCode;
  const auto as = [&](ErrorCode code) { return s3::Error{code, error.message}; };
  if (rpc::is_overload(error)) return as(ErrorCode::kSlowDown);
  switch (error.code) {
    case Code::kNotFound: return as(ErrorCode::kNoSuchKey);
    case Code::kDenied: return as(ErrorCode::kAccessDenied);
    case Code::kExists: return as(ErrorCode::kPreconditionFailed);
    case Code::kNoSpace: return as(ErrorCode::kQuotaExceeded);
    case Code::kTooLarge: return as(ErrorCode::kEntityTooLarge);
    case Code::kInvalid: return as(ErrorCode::kInvalidArgument);
    case Code::kUnsupported: return as(ErrorCode::kNotImplemented);
    // S3 clients retry after this error. Doing such an operation twice has the same outcome.
    case Code::kPrecondition:  // such as a policy that needs more servers than there are
    case Code::kUnavailable:
    case Code::kNotLeader:
    case Code::kDeadline:
    case Code::kUnknown: return as(ErrorCode::kServiceUnavailable);
    case Code::kClosed: return as(ErrorCode::kIncompleteBody);
    default: return as(ErrorCode::kInternalError);
  }
}

Error from_s3(const s3::Error& error) {
  if (error.code == s3::ErrorCode::kQuotaExceeded) return {Code::kNoSpace, error.message};
  if (error.code == s3::ErrorCode::kExpiredToken || error.code == s3::ErrorCode::kInvalidToken)
    return {Code::kDenied, error.message};
  switch (http_status(error.code)) {
    case 403: return {Code::kDenied, error.message};
    case 404: return {Code::kNotFound, error.message};
    case 409:
    case 412: return {Code::kPrecondition, error.message};
    case 500: return {Code::kIo, error.message};
    case 501: return {Code::kUnsupported, error.message};
    case 503: return {Code::kUnavailable, error.message};
    default: return {Code::kInvalid, error.message};
  }
}

}  // namespace dogfs::nodes
