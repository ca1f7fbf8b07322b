#include "sim/run/runner/costs/request_run.h"

#include <algorithm>
#include <chrono>
#include <cmath>
#include <functional>
#include <map>
#include <utility>

#include "core/base/limits.h"
#include "core/base/thread_work.h"
#include "nodes/chunk/chunk_node.h"
#include "nodes/gateway/gateway.h"
#include "nodes/metadata/metadata_node.h"
#include "sim/run/cluster/keyring.h"
#include "sim/run/runner/costs/single_requests.h"
#include "sim/run/runner/drills/drill_fixture.h"
#include "sim/run/workloads/objects/gateway_connection.h"
#include "sim/run/workloads/objects/object_client.h"
#include "sim/world/host.h"

namespace dogfs::sim {
namespace {

constexpr uint64_t kRequestSeed = 1;
constexpr Duration kUntilServersRegister = 5s;
constexpr Duration kIdleFor = 2s;
constexpr Duration kUntilMessagesArrive = 20ms;
// Each request is measured in several rounds, since chance heartbeats distort one short round.
constexpr size_t kCountedRounds = 7;

// In the order of kWorkingParts.
enum WorkingPart : uint8_t { kClientPart, kMetadataPart, kChunkPart };
using WorkByPart = std::array<Costs, kWorkingParts.size()>;

// Returns a cluster shape with the product's default sizes.
ClusterShape request_cluster(bool as_user) {
  ClusterShape shape;
  if (as_user) shape.security = Security::kRequired;
  shape.users = as_user;
  shape.block_bytes = limits::kBlockBytesDefault;
  shape.cell_bytes = limits::kCellBytesDefault;
  shape.pack = true;
  shape.append_idle = std::chrono::hours(1);
  return shape;
}

Cluster::Tuning without_block_scans() {
  return {.metadata = [](nodes::MetadataNodeOptions& options) {
    options.repair.scan_every = options.report_every = std::chrono::hours(1);
  }};
}

class RequestRun {
 public:
  explicit RequestRun(bool as_user)
      : fixture_(kRequestSeed, request_cluster(as_user), options_, without_block_scans()) {
    for (const Host* host : fixture_.cluster().metadata()) parts_[host->id()] = kMetadataPart;
    for (Host* host : fixture_.cluster().chunk()) {
      parts_[host->id()] = kChunkPart;
      host->disk_model().set_cache_misses(0);
    }
    parts_[fixture_.world().host("operator").id()] = kClientPart;
    if (as_user)
      fixture_.cluster().keyring().assign(fixture_.world().host("operator"),
                                          Keyring::credentials_of(Keyring::kWorker));
    fixture_.world().on_event([this](uint32_t host) { note_event(host); });
  }

  Result<std::vector<RequestRow>> run() {
    fixture_.cluster().start();
    fixture_.world().run_for(kUntilServersRegister);
    if (fixture_.perform("counts the work of requests",
                         [this](OperatorClients clients) { return work(clients); }) &&
        (fixture_.cluster().shape().users || count_gateway()))
      return std::move(rows_);
    return fail(Code::kCorrupt, "{}", fixture_.violations().kept().front().text);
  }

 private:
  void note_event(uint32_t host) {
    const ThreadWork before = std::exchange(seen_, thread_work);
    const auto part = parts_.find(host);
    if (part == parts_.end()) return;
    const Costs done = {
        1, static_cast<double>(seen_.frames - before.frames),
        static_cast<double>(seen_.allocations - before.allocations),
        static_cast<double>(seen_.copied_bytes - before.copied_bytes) / limits::kKiB,
        static_cast<double>(seen_.checksummed_bytes - before.checksummed_bytes) / limits::kKiB};
    for (size_t i = 0; i < done.size(); ++i) work_[part->second][i] += done[i];
  }

  Task<> work(OperatorClients clients) {
    if (const auto counted = co_await count_all(clients); !counted)
      fixture_.violations().add(Oracle::kLiveness, "a request failed: {}", counted.error());
  }

  Task<Result<void>> count_all(OperatorClients clients) {
    SingleRequests requests(clients.client);
    const bool as_user = fixture_.cluster().shape().users;
    CO_TRY_VOID(co_await (as_user ? requests.prepare_for_user() : requests.prepare()));
    for (const SingleRequests::Kind& kind :
         as_user ? SingleRequests::user_kinds() : SingleRequests::kinds())
      CO_TRY_VOID(co_await count(clients.env, kind, [&] { return requests.repeat(kind); }));
    co_return Result<void>();
  }

  Task<Result<void>> count(Env& env, SingleRequests::Kind kind,
                           std::function<Task<Result<void>>()> repeat) {
    CO_TRY_VOID(co_await repeat());  // a warm-up, which opens connections and shard files
    co_await env.sleep(kIdleFor);
    work_ = {};
    co_await env.sleep(kIdleFor);
    const WorkByPart idle = std::exchange(work_, {});
    std::vector<WorkByPart> rounds(kCountedRounds);
    for (WorkByPart& round : rounds) {
      const Instant begun = env.now();
      CO_TRY_VOID(co_await repeat());
      co_await env.sleep(kUntilMessagesArrive);
      round = take_work(idle, std::chrono::duration<double>(env.now() - begun) / kIdleFor);
    }
    add_rows(kind, std::move(rounds));
    co_return Result<void>();
  }

  // The gateway is counted as the client. It starts last, so that it affects no other measurement.
  bool count_gateway() {
    Host& host = fixture_.cluster().add_gateway();
    parts_.erase(fixture_.world().host("operator").id());
    parts_[host.id()] = kClientPart;
    const Address address = fixture_.cluster().gateway_address(host.name());
    host.set_main([this, address](Env& env) { return serve_gateway(env, address); });
    host.boot();
    fixture_.world().run_for(kIdleFor);
    return fixture_.require_success(
        Oracle::kLiveness, "counts the work of an S3 get",
        [&](OperatorClients clients) { return count_s3_get(clients, address); });
  }

  Task<> serve_gateway(Env& env, Address address) {
    nodes::GatewayOptions options;
    options.listen = std::move(address);
    options.client = fixture_.cluster().client_options();
    options.s3.keys = {access_key_of(model::Requester::kRoot)};
    nodes::Gateway gateway(env, std::move(options));
    (void)co_await gateway.run();
  }

  Task<Result<void>> count_s3_get(OperatorClients clients, Address gateway) {
    const auto kinds = SingleRequests::kinds();
    auto kind = *std::ranges::find(kinds, "large-get", &SingleRequests::Kind::name);
    kind.name = "s3-large-get";
    CO_TRY_VOID(co_await clients.client.make_directory("/bucket", true, {}));
    CO_TRY_VOID(co_await clients.client.rename(std::string(kind.path), "/bucket/large"));
    GatewayConnection connection(clients.env, std::move(gateway));
    co_return co_await count(clients.env, kind, [&] { return s3_get(connection, kind.bytes); });
  }

  static Task<Result<void>> s3_get(GatewayConnection& connection, uint64_t bytes) {
    CO_TRY(answer, co_await connection.ask({.path = "/bucket/large"},
                                           access_key_of(model::Requester::kRoot), 0s));
    if (answer.body.size() == bytes) co_return Result<void>();
    co_return fail(Code::kCorrupt, "status {} and {} of {} bytes", answer.status,
                   answer.body.size(), bytes);
  }

  WorkByPart take_work(const WorkByPart& idle, double idle_share) {
    WorkByPart work = std::exchange(work_, {});
    for (size_t part = 0; part < work.size(); ++part)
      for (size_t i = 0; i < work[part].size(); ++i)
        work[part][i] = std::max(work[part][i] - idle_share * idle[part][i], 0.0);
    return work;
  }

  void add_rows(const SingleRequests::Kind& kind, std::vector<WorkByPart> rounds) {
    for (size_t part = 0; part < kWorkingParts.size(); ++part) {
      RequestRow row{.request = std::string(kind.name), .part = std::string(kWorkingParts[part])};
      for (size_t i = 0; i < row.work.size(); ++i) {
        std::ranges::sort(rounds, {}, [&](const WorkByPart& round) { return round[part][i]; });
        const double median = rounds[rounds.size() / 2][part][i];
        row.work[i] = std::round(10 * median / (kind.times * kind.mebibytes)) / 10;
      }
      rows_.push_back(std::move(row));
    }
  }

  const RunOptions options_{};             // must outlive `fixture_`
  std::map<uint32_t, WorkingPart> parts_;  // the role of each host, by host id
  ThreadWork seen_ = thread_work;
  WorkByPart work_{};
  std::vector<RequestRow> rows_;
  DrillFixture fixture_;
};

}  // namespace

Result<std::vector<RequestRow>> count_request_work() {
  TRY(rows, RequestRun(false).run());
  TRY(of_user, RequestRun(true).run());
  rows.insert(rows.end(), of_user.begin(), of_user.end());
  return rows;
}

}  // namespace dogfs::sim
