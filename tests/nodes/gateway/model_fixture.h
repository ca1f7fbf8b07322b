#pragma once
// ModelFixture: a small cluster with a gateway and randomly generated users, for tests that compare
// one bucket with the model of S3.

#include <functional>
#include <string>

#include "core/namespace/api/cluster_version.h"
#include "nodes/gateway/gateway.h"
#include "sim/check/s3/bucket_oracle.h"
#include "sim/run/workloads/objects/object_client.h"
#include "sim/run/workloads/objects/random_settings.h"

#include "tests/nodes/local_cluster.h"

namespace dogfs::nodes::testing {

class ModelFixture {
 public:
  using Script = std::function<Task<>(Env&, sim::ObjectClient&)>;

  ModelFixture(uint64_t seed, bool lifecycles, uint32_t version = metadata::kLatestClusterVersion)
      : site(sim::generate_site(Random(seed).fork("site"))),
        bucket(0, Random(seed).fork("bucket"),
               {.keys = 6,
                .size_max = 4 << 10,
                .trash = site.trash,
                .lifecycles = lifecycles,
                .old_cluster = version < metadata::kObjectRowsVersion}),
        cluster({.chunks = 3,
                 .policy = "rs-2-1",
                 .inline_bytes = 512,
                 .pack = seed % 2 == 0,
                 .version = version}),
        gateway(cluster.world.add_host("gateway", {})),
        day_(lifecycles ? to_ms(site.day) / 1000 : s3::kDaySeconds) {
    cluster.metadata.tells_time = true;
    cluster.metadata.hands_out_appends = true;
    gateway.set_main([this](Env& env) { return serve(env); });
    gateway.boot();
  }

  // Returns false if the script hangs.
  bool run(const Script& script) {
    return cluster.run([&](Env& env, Client& client) { return play(env, client, script); }, 1h);
  }

  // Returns "" if the model explains every answer, else the history up to the first wrong answer.
  std::string disagreement() const {
    const auto found = check_bucket_history(site, bucket.history, 200'000);
    if (found.verdict == sim::Verdict::kLinearizable) return {};
    constexpr size_t kShown = 40;
    std::string text;
    for (size_t i = found.stuck - std::min(found.stuck, kShown); i <= found.stuck; ++i)
      text += describe(bucket.history[i]) + '\n';
    return text + "the model has: " + found.expected;
  }

  const sim::model::AccountFacts site;
  sim::BucketRun bucket;
  LocalCluster cluster;
  sim::Host& gateway;

 private:
  static Address address() { return {"gateway", 9000}; }

  Task<> serve(Env& env) {
    GatewayOptions options;
    options.listen = address();
    options.client = cluster.client_options;
    options.s3.keys = {sim::access_key_of(sim::model::Requester::kRoot)};
    options.lifecycle_day_seconds = day_;
    Gateway node(env, std::move(options));
    (void)co_await node.run();
  }

  Task<> play(Env& env, Client& client, Script script) {
    co_await sim::set_up_site(env, client, site);
    sim::ObjectClient objects(cluster.world, env, client, address(), 1);
    co_await script(env, objects);
  }

  const int64_t day_;
};

}  // namespace dogfs::nodes::testing
