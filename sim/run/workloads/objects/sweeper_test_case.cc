#include "sim/run/workloads/objects/sweeper_test_case.h"

#include <chrono>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "core/env/env.h"
#include "core/env/hold_up.h"
#include "core/s3/checksums/digest.h"
#include "sim/check/content.h"
#include "sim/run/cluster/cluster.h"
#include "sim/world/host.h"

namespace dogfs::sim {
namespace {

// The time until the sweeper picks the object: a 2 s day, the next midnight, and a 1 s pass.
constexpr Duration kChosenWithin = 6s;
constexpr Duration kSweeperHeldAtLeast = 8s;
constexpr const char* kSweptKey = "swept";

RequestStep tagged_put(std::string tag, Random& random) {
  model::Request put{.verb = model::Verb::kPut, .key = kSweptKey};
  put.tag = std::move(tag);
  put.content_number = random.next();
  Buffer bytes = make_bytes(random.between(1, 2000), put.content_number);
  put.content = content_of(bytes.text());
  put.etag = s3::to_hex(s3::Digest::of(s3::Algorithm::kMd5, bytes.text()));
  return {.requests = {std::move(put)}, .bytes = std::move(bytes)};
}

std::vector<RequestStep> make_due(Random& random) {
  using model::Verb;
  std::vector<RequestStep> steps;
  steps.push_back({{{.verb = Verb::kCreateBucket}}});
  if (random.chance(1, 2))
    steps.push_back({{{.verb = Verb::kSetVersioning, .versioning = model::Versioning::kEnabled}}});
  steps.push_back({{{.verb = Verb::kSetLifecycle, .lifecycle = {{.tag = "red", .days = 1}}}}});
  steps.push_back(tagged_put("red", random));
  return steps;
}

RequestStep spare(Random& random) {
  switch (random.below(4)) {
    case 0: return {{{.verb = model::Verb::kSetTag, .key = kSweptKey, .tag = "blue"}}};
    case 1: return {{{.verb = model::Verb::kSetLifecycle}}};
    default: return tagged_put("blue", random);
  }
}

}  // namespace

Task<> try_held_up_sweeper(Env& env, Cluster& cluster, ObjectClient& client, BucketRun& bucket,
                           Random random) {
  co_await env.sleep(kHoldUpStep);  // waits for the gateways to listen
  const auto more_ms = static_cast<uint64_t>(to_ms(kSweeperTestDuration - kSweeperHeldAtLeast));
  const Instant until =
      cluster.now() + kSweeperHeldAtLeast + std::chrono::milliseconds(random.below(more_ms));
  for (Host* gateway : cluster.gateways()) gateway->hold_up(kSweeperHeldUp, until);
  const std::vector<RequestStep> steps = make_due(random);
  for (const RequestStep& step : steps)
    if (!co_await client.perform(bucket, step)) co_return;
  co_await env.sleep(kChosenWithin);
  co_await client.perform(bucket, spare(random));
}

}  // namespace dogfs::sim
