#pragma once
// Generates access policies: lists of principals, actions, resources and values, their negations,
// and several conditions in a statement. They come from few values, so that they often match. Pure.

#include <cstdint>
#include <string>

#include "core/base/random.h"
#include "sim/check/s3/settings.h"

namespace dogfs::sim {

enum class PolicyRange : uint8_t {
  kOfBuckets,  // only the condition keys that the model of a bucket follows
  kWhole,
};

// A value that a request may have.
std::string generate_fact(Random& random, model::ConditionKey key);
// Without principals, as in the policy of a user.
model::Statement generate_statement(Random& random, PolicyRange range);
model::Policy generate_bucket_policy(Random& random, PolicyRange range = PolicyRange::kOfBuckets);

}  // namespace dogfs::sim
