#include "sim/run/runner/costs/cost_run.h"

#include <algorithm>
#include <chrono>
#include <cmath>
#include <utility>

#include "nodes/client/admin/group_steps.h"
#include "nodes/metadata/metadata_node.h"
#include "sim/run/runner/costs/cost_meter.h"
#include "sim/run/runner/costs/everyday_work.h"
#include "sim/run/runner/costs/mount_work.h"
#include "sim/run/runner/drills/drill_fixture.h"
#include "sim/run/workloads/mounts/kernel.h"

namespace dogfs::sim {
namespace {

constexpr uint64_t kCostSeed = 1;
constexpr Duration kUntilClusterForms = 5s;
constexpr Duration kUntilGroupsSettle = 300s;
// Time for leaders to spread out, and for groups that have split to drop their moved rows.
constexpr Duration kSettleAfterSplit = 15s;
// Time for the packs of earlier small files to be erasure-coded, and their replicas deleted.
constexpr Duration kUntilPacksRest = 80s;
constexpr uint32_t kRestsUntilGoneMax = 100;

ClusterShape cost_cluster(const CostShape& costs) {
  ClusterShape shape;
  shape.chunk = 3;
  shape.policy = "rs-2-1";
  shape.pack = true;
  shape.version = costs.version;
  return shape;
}

// Keeps the periodic scans of all blocks out of the run.
Cluster::Tuning cost_tuning(CostMeter& meter) {
  return {.metadata = [&meter](nodes::MetadataNodeOptions& options) {
    options.repair.scan_every = options.report_every = std::chrono::hours(1);
    options.rows_read = meter.rows_read();
  }};
}

Costs work_between(const WorkCounts& from, const WorkCounts& to) {
  return {static_cast<double>(to.trips - from.trips),
          static_cast<double>(to.messages - from.messages),
          static_cast<double>(to.entries - from.entries),
          static_cast<double>(to.transactions - from.transactions),
          static_cast<double>(to.rows.all - from.rows.all)};
}

class CostRun {
 public:
  explicit CostRun(const CostShape& shape)
      : shape_(shape), fixture_(kCostSeed, cost_cluster(shape), options_, cost_tuning(meter_)) {
    meter_.attach(fixture_.cluster(), fixture_.watch());
  }

  Result<CountedCosts> run() {
    fixture_.cluster().start();
    fixture_.world().run_for(kUntilClusterForms);
    if (fixture_.perform("counts costs", [this](OperatorClients clients) { return work(clients); }))
      return std::move(counted_);
    return fail(Code::kCorrupt, "{}", fixture_.violations().kept().front().text);
  }

 private:
  struct Mark {
    Instant when;
    WorkCounts counts;
  };

  Task<> work(OperatorClients clients) {
    const CostContext bench{clients.env, clients.client, shape_.scale};
    if (const auto ready = co_await set_up(clients, bench); !ready) {
      fixture_.violations().add(Oracle::kLiveness, "the cluster was not filled and split: {}",
                                ready.error());
      co_return;
    }
    co_await measure_all(bench, everyday_operations);
    co_await measure_mount(bench);
  }

  // Runs last, since the first mount changes which data the cluster keeps.
  Task<> measure_mount(CostContext bench) {
    auto served = co_await fill_for_mount(bench);
    co_await bench.env.sleep(kUntilPacksRest);
    for (const bool caches : {true, false}) {
      const auto operations = caches ? cached_mount_operations : mount_operations;
      posix::Kernel kernel(bench.env, bench.client,
                           {.path = kCostMountPath,
                            .trash = false,
                            .keep_for = caches ? 600s : 0s,
                            .leases = !caches});
      const CostContext mounted{bench.env, bench.client, bench.scale, &kernel, &meter_.counts()};
      if (served) served = co_await kernel.serve([&] { return measure_all(mounted, operations); });
      if (served) continue;
      for (const EverydayOperation& operation : operations())
        counted_.emplace(operation.name, fail(served.error()));
    }
  }

  Task<> measure_all(CostContext bench, decltype(&mount_operations) operations) {
    for (const EverydayOperation& operation : operations()) {
      auto costs = co_await measure(bench, operation);
      counted_.emplace(operation.name, std::move(costs));
    }
  }

  Task<Result<void>> set_up(OperatorClients clients, CostContext bench) {
    CO_TRY_VOID(co_await fill_before_split(bench));
    if (shape_.groups > 1) {
      CO_TRY_VOID(co_await split_metadata(clients, shape_.groups));
      CO_TRY_VOID(co_await nodes::wait_for_groups(clients.env, clients.admin, kUntilGroupsSettle,
                                                  nodes::groups_are_settled));
      co_await clients.env.sleep(kSettleAfterSplit);
    }
    co_return co_await fill_after_split(bench);
  }

  Task<Result<Costs>> measure(CostContext bench, EverydayOperation operation) {
    Repetition numbers{.times = operation.times, .at_once = operation.at_once};
    if (operation.prepare != nullptr)
      CO_TRY_VOID(co_await repeat(bench, operation.prepare, {.times = 2 * operation.times}));
    uint64_t files_left = 0;
    if (operation.removes_files > 0) {
      CO_TRY(status, co_await bench.client.cluster_status());
      files_left = status.counters.files - uint64_t{operation.removes_files} * shape_.scale;
    } else {
      CO_TRY_VOID(co_await repeat(bench, operation.run, numbers));
      numbers.first = operation.times;
    }
    co_await take_idle_second(bench.env);

    Costs total{};
    const Mark begun = mark(bench.env);
    CO_TRY_VOID(co_await repeat(bench, operation.run, numbers));
    co_await count_until_idle(bench.env, begun, total);
    if (operation.removes_files > 0)
      CO_TRY_VOID(co_await count_until_deleted(bench, files_left, total));
    for (double& cost : total) cost = std::ceil(10 * std::max(cost, 0.0) / operation.times) / 10;
    co_return total;
  }

  Mark mark(Env& env) const { return {env.now(), meter_.counts()}; }

  // Waits for a second without log entries, and takes its work as that of an idle cluster.
  Task<> take_idle_second(Env& env) {
    co_await env.sleep(kLastMessagesArrive);
    for (WorkCounts before = meter_.counts();; before = meter_.counts()) {
      co_await env.sleep(1s);
      idle_ = work_between(before, meter_.counts());
      if (before.entries == meter_.counts().entries) co_return;
    }
  }

  // Adds the work done until the log is idle. Measures whole seconds, to subtract the idle work.
  Task<> count_until_idle(Env& env, Mark begun, Costs& total) {
    co_await env.sleep(1s - (env.now() - begun.when) % 1s);
    for (uint64_t seen = begun.counts.entries; seen != meter_.counts().entries;) {
      seen = meter_.counts().entries;
      co_await env.sleep(1s);
    }
    const auto seconds = std::chrono::round<std::chrono::seconds>(env.now() - begun.when);
    const Costs spent = work_between(begun.counts, meter_.counts());
    for (size_t i = 0; i < total.size(); ++i)
      total[i] += spent[i] - idle_[i] * static_cast<double>(seconds.count());
  }

  // The status requests that poll for completion are not counted.
  Task<Result<void>> count_until_deleted(CostContext bench, uint64_t files_left, Costs& total) {
    for (uint32_t rests = 0; rests < kRestsUntilGoneMax; ++rests) {
      CO_TRY(status, co_await bench.client.cluster_status());
      if (status.counters.files <= files_left) co_return Result<void>();
      co_await count_until_idle(bench.env, mark(bench.env), total);
    }
    co_return fail(Code::kDeadline, "the removed files are not gone after {} idle seconds",
                   kRestsUntilGoneMax);
  }

  static constexpr Duration kLastMessagesArrive = 100ms;

  const CostShape shape_;
  CostMeter meter_;
  const RunOptions options_{};  // must outlive `fixture_`
  DrillFixture fixture_;
  Costs idle_{};  // the costs of one idle second
  CountedCosts counted_;
};

}  // namespace

Result<CountedCosts> count_costs(const CostShape& shape) { return CostRun(shape).run(); }

}  // namespace dogfs::sim
