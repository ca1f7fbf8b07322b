#pragma once
// Converts the S3 model's requests to HTTP (S3 or REST), and the responses to the model's answers.
// A response that asks for a retry counts as an unknown outcome. Pure.

#include <optional>
#include <string>
#include <utility>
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
// Converts an S3 response to one model answer for each of `requests`.
std::vector<model::Answer> from_s3(const WireContext& context,
                                   const std::vector<model::Request>& requests,
                                   const nodes::S3Answer& answer);

nodes::S3Request to_rest(const WireContext& context, const model::Request& request,
                         const Buffer& bytes);
model::Answer from_rest(const model::Request& request, const nodes::S3Answer& answer);

// The names and values of the tags that the model's `tag` stands for: none, one or two.
std::vector<std::pair<std::string, std::string>> tag_set_of(const std::string& tag);
// Adds the headers of the request's conditions and range.
void add_conditions(const model::Request& request, http::Headers& headers);
// Adds the encryption headers. `prefix` is "x-amz-" or "x-amz-copy-source-".
void add_encryption(model::Sse sse, std::string_view prefix, http::Headers& headers);
std::string encryption_document(model::Sse sse, bool blocks_customer_keys);
model::Sse sse_of_method(std::string_view method);
// Returns nothing if the headers do not tell which SSE-C key was used.
std::optional<model::Sse> encryption_in(const http::Headers& headers);
std::string without_quotes(std::string_view etag);
// Tells an exceeded quota from a full disk by the message, since both have the same error code.
model::Status lack_of_space(std::string_view message);
// The cluster's failure behind an S3 or REST response, for the judge of errors. Nothing for a
// success, or for a refusal that a model judges.
std::optional<Error> failure_behind(const nodes::S3Answer& answer);

}  // namespace dogfs::sim
