#pragma once
// The headers of server-side encryption in a call and in its answer. The store encrypts; these
// functions only read and write headers, and keep no key beyond the call.

#include "nodes/gateway/s3/s3_call.h"

namespace dogfs::nodes::s3api {

// Sets `call.request.encryption` and `call.source_encryption`. Refuses a customer's key that has
// crossed a network in plain text. A denial by an access policy takes precedence over these errors.
Task<Done> read_encryption_headers(S3Call& call);
void add_encryption_headers(const S3Call& call, const s3::Encryption& encryption);

// For a request that reads an object: checks its customer key, and decrypts its checksums.
Done unlock_object(const S3Call& call, metadata::ObjectVersion& object);

}  // namespace dogfs::nodes::s3api
