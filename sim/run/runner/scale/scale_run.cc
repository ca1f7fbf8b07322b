#include "sim/run/runner/scale/scale_run.h"

#include <algorithm>
#include <functional>
#include <map>

#include "core/env/nursery.h"
#include "nodes/client/admin/group_steps.h"
#include "nodes/client/memory_stream.h"
#include "sim/run/runner/drills/drill_fixture.h"
#include "sim/world/processor.h"

namespace dogfs::sim {
namespace {

constexpr uint32_t kRootKeepsNamesUpTo = 5;  // with more servers, the root group holds no names
constexpr Duration kUntilLeadersAreSpread = 30s;
constexpr Duration kScaleWarmUp = 30ms;
constexpr Duration kScaleLookEvery = 10ms;

ClusterShape cluster_of(const ScaleShape& scale) {
  ClusterShape shape;
  shape.metadata = scale.servers;
  shape.chunk = 1;
  shape.policy = "rep-1";
  return shape;
}

// Whether each server leads at most one of the groups that hold a part of the namespace.
bool leaders_are_spread(const nodes::GroupsView& view) {
  std::map<NodeId, uint32_t> led;
  for (const nodes::GroupSummary& group : view.groups)
    if (group.last_slot > 0 && ++led[group.leader] > 1) return false;
  return nodes::groups_are_settled(view);
}

class ScaleRun {
 public:
  explicit ScaleRun(const ScaleShape& shape)
      : shape_(shape), fixture_(shape.seed, cluster_of(shape), options_) {}

  Result<ScaleMeasurements> run() {
    fixture_.cluster().start();
    fixture_.world().run_for(5s);
    if (step("splits the metadata", &ScaleRun::spread_groups)) measure();
    if (fixture_.violations().empty()) step("counts the files", &ScaleRun::count_files);
    if (fixture_.violations().empty()) return figures_;
    return fail(Code::kCorrupt, "{}", fixture_.violations().kept().front().text);
  }

 private:
  enum class Phase : uint8_t { kPreparing, kCreating, kOver };

  bool step(std::string_view what, Task<Result<void>> (ScaleRun::*work)(OperatorClients)) {
    return fixture_.require_success(Oracle::kLiveness, what, std::bind_front(work, this));
  }

  Task<Result<void>> spread_groups(OperatorClients clients) {
    figures_.groups = shape_.servers + (shape_.servers > kRootKeepsNamesUpTo ? 1 : 0);
    CO_TRY_VOID(co_await split_metadata(clients, figures_.groups));
    CO_TRY_VOID(co_await nodes::wait_for_groups(clients.env, clients.admin, 300s,
                                                nodes::groups_are_settled));
    // A timeout is ignored: unevenly spread leaders should show in the measurement.
    (void)co_await nodes::wait_for_groups(clients.env, clients.admin, kUntilLeadersAreSpread,
                                          leaders_are_spread);
    CO_TRY_VOID(co_await clients.client.make_directory("/top", false, std::nullopt));
    co_return Result<void>();
  }

  Task<> work_as_program(OperatorClients clients, uint32_t number) {
    const std::string directory = fmt::format("/top/program-{}", number);
    if (const auto made = co_await clients.client.make_directory(directory, false, {}); !made)
      fixture_.violations().add(Oracle::kLiveness, "{}: {}", directory, made.error());
    co_await create(clients, directory + "/first");
    ++ready_;
    while (phase_ == Phase::kPreparing) co_await clients.env.sleep(kScaleLookEvery);
    co_await nursery(clients.env, [&](Nursery& workers) {
      for (uint32_t i = 0; i < shape_.in_flight; ++i)
        workers.spawn(keep_creating(clients, directory));
      return workers.join();
    });
    --ready_;
  }

  Task<> keep_creating(OperatorClients clients, std::string directory) {
    while (phase_ == Phase::kCreating && fixture_.violations().empty())
      co_await create(clients, fmt::format("{}/file-{:019}", directory, begun_++));
  }

  Task<> create(OperatorClients clients, std::string path) {
    nodes::MemorySource source{std::string()};
    nodes::PutOptions options;
    options.size = 0;
    if (const auto put = co_await clients.client.put(path, source, std::move(options)))
      ++created_;
    else
      fixture_.violations().add(Oracle::kLiveness, "{}: {}", path, put.error());
  }

  void await_programs(uint32_t ready) {
    while (ready_ != ready && fixture_.violations().empty())
      fixture_.world().run_for(kScaleLookEvery);
  }

  std::vector<Duration> spent() {
    std::vector<Duration> times;
    for (Host* server : fixture_.cluster().metadata())
      times.push_back(server->process()->processor()->spent());
    return times;
  }

  void measure() {
    const uint32_t programs = shape_.programs_per_server * shape_.servers;
    for (uint32_t number = 0; number < programs; ++number) {
      Host& host = fixture_.cluster().add_client();
      host.set_main([this, number](Env& env) {
        return run_as_operator(
            env, fixture_.cluster().client_options(),
            [this, number](OperatorClients clients) { return work_as_program(clients, number); });
      });
      host.boot();
    }
    await_programs(programs);
    for (Host* server : fixture_.cluster().metadata())
      server->process()->model_processor(kMetadataProcessor);
    phase_ = Phase::kCreating;
    fixture_.world().run_for(kScaleWarmUp);
    const uint64_t created = created_;
    const std::vector<Duration> before = spent();
    fixture_.world().run_for(shape_.measured);
    figures_.creates = created_ - created;
    const std::vector<Duration> after = spent();
    for (size_t i = 0; i < after.size(); ++i) {
      const double share = std::chrono::duration<double>(after[i] - before[i]) / shape_.measured;
      figures_.busiest_share = std::max(figures_.busiest_share, share);
      figures_.mean_share += share / shape_.servers;
    }
    phase_ = Phase::kOver;
    await_programs(0);
  }

  Task<Result<void>> count_files(OperatorClients clients) {
    CO_TRY(status, co_await clients.client.cluster_status());
    if (status.counters.files == created_) co_return Result<void>();
    co_return fail(Code::kCorrupt, "{} files were created, and the cluster counts {}", created_,
                   status.counters.files);
  }

  const ScaleShape shape_;
  const RunOptions options_{};  // must outlive `fixture_`
  DrillFixture fixture_;
  Phase phase_ = Phase::kPreparing;
  uint32_t ready_ = 0;  // programs that have their directory, and have not ended
  uint64_t begun_ = 0;
  uint64_t created_ = 0;
  ScaleMeasurements figures_;
};

}  // namespace

Result<ScaleMeasurements> run_at_scale(const ScaleShape& shape) { return ScaleRun(shape).run(); }

}  // namespace dogfs::sim
