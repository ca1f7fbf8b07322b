#pragma once
// The linearizability check for S3: is there an order of the requests to one bucket, each taking
// effect between its call and its answer, in which the model (expected_result.h) gives every
// answer? A request of unknown outcome may take effect at any time after its call, or never. The
// lifecycle may remove expired objects between any two requests. The Raft log is not consulted.
// Pure.
//
// Unlike linearization_search.h it searches best first: an order that needs few requests of unknown
// outcome is tried before others, so that these do not multiply every dead end.

#include <cstdint>
#include <string>
#include <string_view>

#include "sim/check/linearization_search.h"
#include "sim/check/s3/request.h"

namespace dogfs::sim::model {

struct BucketVerdict {
  Verdict verdict = Verdict::kUndecided;
  uint64_t steps = 0;
  uint64_t expirations = 0;  // lifecycle expirations in the order that was found
  // If not linearizable: the index of the unexplained request, and the model's answers to it.
  size_t stuck = 0;
  std::string expected = {};
};

inline constexpr uint64_t kBucketStepsMax = 50'000;

// Searches for a serial order that explains `history`. A request that began before `upgraded` may
// have met a cluster version below 16, which gives appended versions no default retention.
BucketVerdict check_bucket_history(const AccountFacts& site, const BucketHistory& history,
                                   uint64_t steps_max = kBucketStepsMax, Instant upgraded = {});

}  // namespace dogfs::sim::model
