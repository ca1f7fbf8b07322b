#pragma once
// Which operation of the S3 API a request is. A table lists each operation with the query
// parameters and headers that it understands (core/s3/vocabulary.h). Any other request is refused
// before it changes anything.

#include "nodes/gateway/s3/s3_call.h"

namespace dogfs::nodes {

using S3Handler = Task<s3::Result<>> (*)(S3Call& call);

// kNotImplemented, naming the operation, parameter or header that is not supported.
s3::Result<S3Handler> find_handler(const S3Call& call);

// The same check for the fields of a form, which are the headers of the upload.
s3::Result<> check_form_fields(const http::Headers& fields);

}  // namespace dogfs::nodes
