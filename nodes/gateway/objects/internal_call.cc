#include "nodes/gateway/objects/internal_call.h"

namespace dogfs::nodes {

Error from_s3(const s3::Error& error) {
  if (error.code == s3::ErrorCode::kQuotaExceeded) return {Code::kNoSpace, error.message};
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
