#pragma once
// Generates the keys, users and lifecycles of randomised runs. They come from few values,
// so that a rule or a statement often matches a key. Pure.

#include <string>
#include <vector>

#include "core/base/random.h"
#include "sim/check/s3/settings.h"

namespace dogfs::sim {

template <class Range>
auto pick_from(Random& random, const Range& range) {
  return range[random.below(std::size(range))];
}

// Generates distinct object keys that would conflict as paths, or are not valid paths at all.
std::vector<std::string> generate_keys(Random& random, size_t count);
// Whether /bucket/key is the path of the key's object.
bool is_plain_key(std::string_view key);

std::string generate_prefix(Random& random);
std::string generate_tag(Random& random);
// The sizes in the filters of lifecycles are multiples of this.
inline constexpr uint64_t kLifecycleSizeStep = 500;
model::Lifecycle generate_lifecycle(Random& random);
// Generates the users: Alice may create buckets, Bob has no policy, and Carol a random policy.
model::AccountFacts generate_site(Random random);

}  // namespace dogfs::sim
