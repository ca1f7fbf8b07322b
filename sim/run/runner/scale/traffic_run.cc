#include "sim/run/runner/scale/traffic_run.h"

#include <algorithm>
#include <deque>
#include <functional>
#include <map>
#include <set>
#include <utility>

#include "nodes/client/admin/group_steps.h"
#include "nodes/client/memory_stream.h"
#include "nodes/metadata/metadata_node.h"
#include "sim/check/storage/shard_place.h"
#include "sim/run/cluster/image_disk.h"
#include "sim/run/runner/drills/drill_fixture.h"
#include "sim/world/disk_image.h"
#include "sim/world/fabric.h"

namespace dogfs::sim {
namespace {

constexpr uint32_t kTrafficPrograms = 4;
constexpr uint32_t kChunkServersPerVictim = 100;
constexpr size_t kTrafficFileBytes = 4'000;
constexpr Duration kTrafficPutEvery = 200ms;  // the pause between each program's puts
constexpr Duration kUntilLeadersAreEven = 30s;
constexpr Duration kUntilReportsAreIn = 5s;

// Most chunk servers join after the splits, which saves simulating them meanwhile.
ClusterShape shape_of_traffic(const TrafficShape& traffic) {
  ClusterShape shape;
  shape.metadata = traffic.metadata;
  shape.chunk = traffic.chunk;
  shape.newcomers = traffic.chunk - kTrafficChunkServersMin;
  shape.newcomers_at = std::chrono::hours(24);
  shape.version = traffic.cluster_version;
  shape.inline_bytes = 0;
  shape.deletion_grace = 1s;
  shape.rebuild_after = 1s;
  return shape;
}

void tune_for_traffic(nodes::MetadataNodeOptions& options) {
  const nodes::MetadataNodeOptions product;
  options.report_every = product.report_every;
  options.repair.scan_every = product.repair.scan_every;
  options.groups.gather_pulses_from = product.groups.gather_pulses_from;
  options.liveness.dead_after = 4s;  // so that the repair falls into the measured time
}

class TrafficRun {
 public:
  explicit TrafficRun(const TrafficShape& shape)
      : shape_(shape),
        fixture_(shape.seed, shape_of_traffic(shape), options_,
                 {.metadata = tune_for_traffic, .chunk = {}}) {}

  Result<TrafficMeasurements> run() {
    fixture_.cluster().start();
    fixture_.world().run_for(5s);
    if (step("splits the metadata", &TrafficRun::spread_groups) && add_chunk_servers() &&
        step("stores files", &TrafficRun::fill))
      measure();
    if (fixture_.violations().empty()) return figures_;
    return fail(Code::kCorrupt, "{}", fixture_.violations().kept().front().text);
  }

 private:
  bool step(std::string_view what, Task<Result<void>> (TrafficRun::*work)(OperatorClients)) {
    return fixture_.require_success(Oracle::kLiveness, what, std::bind_front(work, this));
  }

  bool leaders_are_even(const nodes::GroupsView& view) const {
    const uint32_t most = (shape_.groups + shape_.metadata - 1) / shape_.metadata + 1;
    std::map<NodeId, uint32_t> led;
    for (const nodes::GroupSummary& group : view.groups)
      if (++led[group.leader] > most) return false;
    return nodes::groups_are_settled(view);
  }

  Task<Result<void>> spread_groups(OperatorClients clients) {
    CO_TRY_VOID(co_await split_metadata(clients, shape_.groups));
    CO_TRY_VOID(co_await nodes::wait_for_groups(clients.env, clients.admin, 300s,
                                                nodes::groups_are_settled));
    // A timeout is ignored: unevenly spread leaders should show in the measurement.
    (void)co_await nodes::wait_for_groups(
        clients.env, clients.admin, kUntilLeadersAreEven,
        [this](const nodes::GroupsView& view) { return leaders_are_even(view); });
    CO_TRY_VOID(co_await clients.client.make_directory("/top", false, std::nullopt));
    co_return Result<void>();
  }

  bool add_chunk_servers() {
    for (Host* host : fixture_.cluster().chunk())
      if (!host->up()) host->boot();
    fixture_.world().run_for(kUntilReportsAreIn);
    return fixture_.violations().empty();
  }

  Task<Result<void>> put(OperatorClients clients) {
    std::string path = fmt::format("/top/file-{}", begun_++);
    nodes::MemorySource source(std::string(kTrafficFileBytes, 'x'));
    nodes::PutOptions options;
    options.pack = false;
    options.size = kTrafficFileBytes;
    CO_TRY_VOID(co_await clients.client.put(path, source, std::move(options)));
    stored_.push_back(std::move(path));
    co_return Result<void>();
  }

  // Stores as many files as there are chunk servers, so that each server gets some shards.
  Task<Result<void>> fill(OperatorClients clients) {
    while (stored_.size() < shape_.chunk) CO_TRY_VOID(co_await put(clients));
    co_return Result<void>();
  }

  // Replaces the newest file, so that the old files stay to be repaired. A put may fail while the
  // dead servers still count as live.
  Task<> keep_replacing(OperatorClients clients) {
    for (;; co_await clients.env.sleep(kTrafficPutEvery)) {
      const std::string path = std::move(stored_.back());
      stored_.pop_back();
      (void)co_await clients.client.remove(path, false, true);
      while (!co_await put(clients)) co_await clients.env.sleep(kTrafficPutEvery);
      ++figures_.puts;
    }
  }

  using ShardFiles = std::set<std::pair<uint32_t, std::string>>;  // by host and path
  ShardFiles shard_files() {
    ShardFiles files;
    for (Host* host : fixture_.cluster().chunk())
      for (const std::string& path : ImageDisk(host->name(), host->disk_image()).files())
        if (path.starts_with(kShardsFolder)) files.emplace(host->id(), path);
    return files;
  }

  void count(const Transmission& sent) {
    const bool from_chunk = chunk_hosts_.contains(sent.from_host);
    const bool to_chunk = chunk_hosts_.contains(sent.to_host);
    if (from_chunk && to_chunk) figures_.repair_bytes += sent.bytes.size();
    for (const uint32_t host : {sent.from_host, sent.to_host}) {
      const auto server = counted_.find(host);
      if (server == counted_.end()) continue;
      ++server->second.messages;
      server->second.with_chunk_servers += from_chunk || to_chunk ? 1 : 0;
    }
  }

  void measure() {
    Cluster& cluster = fixture_.cluster();
    for (const Host* host : cluster.chunk()) chunk_hosts_.insert(host->id());
    for (const Host* host : cluster.metadata())
      counted_[host->id()] = {.name = host->name(), .leads_root = host == cluster.leader()};
    for (size_t i = 0; i < shape_.chunk; i += kChunkServersPerVictim)
      cluster.chunk()[i]->power_off();
    for (uint32_t i = 0; i < kTrafficPrograms; ++i) {
      Host& host = cluster.add_client();
      host.set_main([this](Env& env) {
        return run_as_operator(env, fixture_.cluster().client_options(),
                               [this](OperatorClients clients) { return keep_replacing(clients); });
      });
      host.boot();
    }
    ShardFiles last = shard_files();
    fixture_.world().fabric().on_send(this, [this](const Transmission& sent) { count(sent); });
    // Counts deleted shards by a scan every second, which sees each during its grace period.
    for (Duration passed{}; passed < kTrafficMeasured; passed += 1s) {
      fixture_.world().run_for(1s);
      ShardFiles now = shard_files();
      for (const auto& file : last) figures_.shards_deleted += now.contains(file) ? 0 : 1;
      last = std::move(now);
    }
    fixture_.world().fabric().forget_listener(this);
    for (const auto& [host, server] : counted_) figures_.servers.push_back(server);
  }

  const TrafficShape shape_;
  const RunOptions options_{};
  std::deque<std::string> stored_;
  uint64_t begun_ = 0;
  std::set<uint32_t> chunk_hosts_;
  std::map<uint32_t, TrafficMeasurements::Server> counted_;  // by host
  TrafficMeasurements figures_;
  DrillFixture fixture_;  // last: its programs refer to the members above
};

}  // namespace

double TrafficMeasurements::busiest_ratio() const {
  uint64_t sum = 0;
  uint64_t most = 0;
  for (const Server& server : servers) {
    sum += server.messages;
    most = std::max(most, server.messages);
  }
  return sum == 0 ? 0 : static_cast<double>(most * servers.size()) / static_cast<double>(sum);
}

Result<TrafficMeasurements> measure_traffic(const TrafficShape& shape) {
  return TrafficRun(shape).run();
}

}  // namespace dogfs::sim
