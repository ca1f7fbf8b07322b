#pragma once
// Tests a stalled lifecycle sweeper. An object becomes due by a lifecycle rule, and the gateways
// stall between choosing and deleting it. Meanwhile the object is replaced, or its tag or the rule
// is changed, so that the rule spares it. The model of S3 checks the bucket.

#include "core/base/random.h"
#include "core/base/time.h"
#include "core/env/task.h"
#include "sim/run/workloads/objects/object_client.h"

namespace dogfs::sim {

class Cluster;

// The sweeper's stall ends within this time.
inline constexpr Duration kSweeperTestDuration = 20s;

// `bucket` must be new, and have no other client.
Task<> try_held_up_sweeper(Env& env, Cluster& cluster, ObjectClient& client, BucketRun& bucket,
                           Random random);

}  // namespace dogfs::sim
