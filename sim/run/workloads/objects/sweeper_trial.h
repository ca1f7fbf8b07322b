#pragma once
// The trial of a sweeper that is held up. An object becomes due by a lifecycle rule, and the
// gateways are held up between choosing and deleting it. Meanwhile the object is replaced, or its
// tag or the rule is changed, so that the rule spares it. The model of S3 judges the bucket.

#include "core/base/random.h"
#include "core/base/time.h"
#include "core/env/task.h"
#include "sim/run/workloads/objects/object_client.h"

namespace dogfs::sim {

class Cluster;

// The hold-up ends within this time.
inline constexpr Duration kSweeperTrialLasts = 20s;

// `bucket` is new, and has no other client.
Task<> try_held_up_sweeper(Env& env, Cluster& cluster, ObjectClient& client, BucketRun& bucket,
                           Random random);

}  // namespace dogfs::sim
