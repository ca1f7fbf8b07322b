#pragma once
// Direct trials. Each gives drawn operations to a pure part of the product, without a cluster, and
// compares the answers with a model. A trial returns its first disagreement as an error, and counts
// the situations that it has met. Pure.

#include "core/base/error.h"
#include "core/base/random.h"
#include "sim/check/floors.h"

namespace dogfs::sim {

Result<> try_lock_ranges(Random& random, Tally& tally);
Result<> try_trash(Random& random, Tally& tally);
Result<> try_quotas(Random& random, Tally& tally);
Result<> try_bucket_listings(Random& random, Tally& tally);
Result<> try_bucket_events(Random& random, Tally& tally);

}  // namespace dogfs::sim
