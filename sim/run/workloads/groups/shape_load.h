#pragma once
// ShapeLoad: a workload that lists and counts thousands of names in flat, wide and deep buckets
// while writers change them (README.md). Its client has a host that no fault touches. A run without
// `Partitioning::names` has no such host. Owned by the run, outlives the process. The run and the
// task talk through plain flags.

#include <cstdint>
#include <deque>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "core/env/nursery.h"
#include "core/env/task.h"
#include "sim/run/workloads/groups/shaped_bucket.h"
#include "sim/run/workloads/status/status_watch.h"
#include "sim/run/workloads/workload.h"

namespace dogfs::sim {

class ShapeLoad final : public WorkloadRun {
 public:
  explicit ShapeLoad(const RunContext& run)
      : cluster_(run.simulation->cluster),
        violations_(run.violations),
        plan_(run.scenario.cluster.groups) {}

  // Boots the client, which fills the buckets that must exist before the metadata are split.
  void set_up() override;
  bool is_set_up() const override { return set_up_; }
  void stop() override { stopping_ = true; }
  // Starts the final check, which runs every kind of listing and an entry count on each bucket.
  void verify() override { verifying_ = true; }
  bool verified() override { return verified_; }
  void count(Tally& tally) const override;

 private:
  // A filled bucket and its keys.
  struct Target {
    ShapedBucket* bucket;
    std::vector<std::string> keys;
  };

  Task<> work(OperatorClients clients);
  Task<> add_buckets(OperatorClients clients, bool split);
  Task<> fill(Env& env, ShapedBucket& bucket, uint32_t keys);
  Task<> keep_racing(Env& env);
  Task<> start_races(Env& env, Nursery& races);
  Task<> race(Env& env, const Target* target);
  // `writers` counts the racing writers that are still running.
  static Task<> write_in_race(ShapedBucket& bucket, std::pair<std::string, std::string> keys,
                              uint32_t& writers);
  Task<> read_in_race(Env& env, ShapedBucket& bucket, std::string after, const uint32_t* writers);
  Task<> keep_walking(Env& env);
  Task<> walk(Env& env, ShapedBucket& bucket, ShapedBucket::Listing listing);
  Task<> list_everything(Env& env, ShapedBucket& bucket);
  Task<bool> insist(Env& env, std::string what, std::function<Task<Result<void>>()> ask);

  Cluster& cluster_;
  Violations& violations_;
  const Partitioning plan_;
  std::deque<ShapedBucket> buckets_;
  std::deque<Target> targets_;
  Tally tally_;
  bool set_up_ = false;
  bool stopping_ = false;
  bool verifying_ = false;
  bool verified_ = false;
};

}  // namespace dogfs::sim
