#pragma once
// The model of S3: what one request does to one bucket, after Amazon's API reference and user
// guide. REST and native commands count as the S3 requests that the manual of DogFS names. Pure.
//
// S3 does not say which error wins when several apply, so a ruling has all of them.

#include <optional>
#include <set>

#include "sim/check/s3/bucket_state.h"

namespace dogfs::sim::model {

struct Moment {
  uint64_t serial = 0;  // no two requests have the same
  Instant earliest{};   // at which the request takes effect
  Instant latest{};
  // Of kOpenAppend: another writer still has the version open, and this one joins it.
  // Of kCopy: it only reads its source now, and takes effect later.
  bool joins = false;
};

struct Ruling {
  std::set<Status> refusals;  // the answers other than kDone that are right
  bool may_succeed = true;
  // If it succeeds:
  BucketState after;
  std::vector<Answer> answers;  // any of them; with placeholders
  Pieces bytes;                 // that a get gives
};

Ruling rule_on(const Site& site, const BucketState& bucket, const Request& request,
               const Moment& moment);

// The state after a request that succeeded with this answer, with the names that the answer tells.
// Absent: the answer is wrong.
std::optional<BucketState> state_after(const Ruling& ruling, const Answer& seen);

// The answers that are right, for a person.
std::string describe(const Ruling& ruling);

}  // namespace dogfs::sim::model
