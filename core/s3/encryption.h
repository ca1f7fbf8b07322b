#pragma once
// Requests for server-side encryption. DogFS does not encrypt what it stores, so it refuses them:
// a client must never believe that its object is encrypted when it is not. A request that S3
// itself would refuse gets the error that S3 gives. Pure.

#include "core/http/headers.h"
#include "core/s3/error.h"

namespace dogfs::s3 {

// Fine when no header speaks of encryption. Else kInvalidArgument or kNotImplemented.
Result<> check_no_encryption(std::string_view method, const http::Headers& headers);
std::unexpected<Error> no_encryption();

}  // namespace dogfs::s3
