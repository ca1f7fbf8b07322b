#pragma once
// The model of S3: the effect of one request on one bucket, according to Amazon's API reference and
// user guide. REST and native commands count as the S3 requests that the manual of DogFS names.
// Pure.
//
// S3 does not say which error wins when several apply, so the model accepts all of them.

#include <optional>
#include <set>

#include "sim/check/s3/bucket_state.h"

namespace dogfs::sim::model {

struct RequestTimes {
  uint64_t serial = 0;  // unique for each request
  Instant earliest{};   // the earliest time at which the request can take effect
  Instant latest{};
  // For kOpenAppend: the request joins another writer that still has the version open. For kCopy:
  // the request only reads its source now, and takes effect later.
  bool joins = false;
};

struct ExpectedResult {
  std::set<Status> refusals;  // the error statuses that are valid answers
  bool may_succeed = true;
  // The following members apply if the request succeeds.
  BucketState after;
  std::vector<Answer> answers;  // the valid answers, which may contain placeholders
  Pieces bytes;                 // the bytes that a get returns
};

ExpectedResult evaluate_request(const AccountFacts& site, const BucketState& bucket,
                                const Request& request, const RequestTimes& moment);

// Returns the state after a request succeeded with `seen`, with the placeholders that `seen`
// resolves replaced. Returns nothing if the answer is wrong.
std::optional<BucketState> state_after(const ExpectedResult& ruling, const Answer& seen);

// Describes the valid answers, for a report.
std::string describe(const ExpectedResult& ruling);

}  // namespace dogfs::sim::model
