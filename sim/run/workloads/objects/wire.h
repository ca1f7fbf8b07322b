#pragma once
// The requests of the model as HTTP requests of S3 and REST, and their answers back. An answer
// that asks to try again leaves the outcome unknown. Pure.

#include <string>
#include <vector>

#include "nodes/gateway/import/s3_client.h"
#include "sim/check/s3/request.h"

namespace dogfs::sim {

struct WireContext {
  std::string bucket;
  int64_t epoch = 0;  // the wall clock when the run began, in seconds
};

// `bytes` is the content of an object or a part. Several requests are deletes of different keys,
// and go as one DeleteObjects.
nodes::S3Request to_s3(const WireContext& context, const std::vector<model::Request>& requests,
                       const Buffer& bytes);
// An answer for each request.
std::vector<model::Answer> from_s3(const WireContext& context,
                                   const std::vector<model::Request>& requests,
                                   const nodes::S3Answer& answer);

nodes::S3Request to_rest(const WireContext& context, const model::Request& request,
                         const Buffer& bytes);
model::Answer from_rest(const model::Request& request, const nodes::S3Answer& answer);

// Adds the request's If-Match, If-None-Match and Range headers.
void add_conditions(const model::Request& request, http::Headers& headers);
// Adds the encryption headers. `prefix` is "x-amz-" or "x-amz-copy-source-".
void add_encryption(model::Sse sse, std::string_view prefix, http::Headers& headers);
std::string encryption_document(model::Sse sse, bool blocks_customer_keys);
model::Sse sse_of_method(std::string_view method);
// Returns nothing if the headers do not tell which SSE-C key was used.
std::optional<model::Sse> encryption_in(const http::Headers& headers);
std::string without_quotes(std::string_view etag);
// A full disk gives the same error code as a quota, but says nothing about the bucket's state.
model::Status lack_of_space(std::string_view message);

}  // namespace dogfs::sim
