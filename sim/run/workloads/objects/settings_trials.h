#pragma once
// Direct trials of settings. They give drawn access policies and lifecycles to the product's
// parsers and decisions without a cluster, and compare the answers with the model of S3. A trial
// costs microseconds, so a run tries far more combinations than its requests can meet. Pure.

#include "core/base/random.h"
#include "sim/check/floors.h"
#include "sim/check/violation.h"

namespace dogfs::sim {

void try_access_settings(Random random, Violations& violations, Tally& tally);
void try_lifecycle_settings(Random random, Violations& violations, Tally& tally);

}  // namespace dogfs::sim
