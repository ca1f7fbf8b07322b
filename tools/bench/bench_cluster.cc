#include "tools/bench/bench_cluster.h"

#include <algorithm>

#include "core/env/env.h"
#include "nodes/client/client.h"
#include "tools/dogfs/cluster_commands/cluster_control.h"
#include "tools/dogfs/session/cluster_target.h"

namespace dogfs::tool {
namespace {

constexpr Duration kElectionLimit = 20s;
constexpr Duration kLookEvery = 100ms;

// On a busy machine another may be elected at any time.
Task<Result<void>> find_leader(Env& env, nodes::Client& client, Address& leader) {
  for (const Instant end = env.now() + kElectionLimit; env.now() < end;) {
    for (const auto& server : co_await client.metadata_status())
      if (server.status && server.status->role == "leader") leader = server.address;
    if (!leader.host.empty()) co_return Result<void>();
    co_await env.sleep(kLookEvery);
  }
  co_return fail(Code::kUnavailable, "no metadata server leads, after {} s", kElectionLimit / 1s);
}

Task<Result<void>> make_all(nodes::Client& client) {
  CO_TRY_VOID(co_await client.make_directory(std::string(kBenchDirectory), true, std::nullopt));
  CO_TRY_VOID(co_await client.make_directory(std::string(kListedDirectory), true, std::nullopt));
  co_return Result<void>();
}

}  // namespace

uint32_t connections_for(uint32_t in_flight) {
  return std::max(in_flight < 8 ? 1U : 2U, (in_flight + 255) / 256);
}

Result<std::unique_ptr<BenchCluster>> BenchCluster::start(
    const std::filesystem::path& directory, int& signal,
    std::optional<uint64_t> lease_drift_percent) {
  TRY(cluster, LocalCluster::create(directory, {.metadata = 3,
                                                .chunk = 1,
                                                .policy = "rep-1",
                                                .lease_drift_percent = lease_drift_percent}));
  auto bench = std::unique_ptr<BenchCluster>(new BenchCluster(std::move(cluster)));
  TRY_VOID(bring_up(bench->cluster_, [](const LocalNode&, const std::string&) {}));
  TRY_VOID(
      bench->with_client([](Env&, nodes::Client& client) { return make_all(client); }, signal));
  TRY(load, bench->load(MetadataWork::kMakeListed, 1, signal));
  TRY_VOID(load.run(1, {.operations = kListedFiles}));
  return bench;
}

Result<void> BenchCluster::with_client(const ClientBody& body, int& signal) const {
  // Signals stay held: one that came before the client could take it would end the program at once.
  auto done = run_as_owner(cluster_, body, &signal);
  return done;
}

Result<LocalNode> BenchCluster::leader(int& signal) const {
  Address leader;
  TRY_VOID(with_client(
      [&](Env& env, nodes::Client& client) { return find_leader(env, client, leader); }, signal));
  for (const auto& node : cluster_.nodes())
    if (node.address == leader) return node;
  return fail(Code::kUnavailable, "no metadata server leads");
}

Result<Load> BenchCluster::load(MetadataWork work, uint32_t in_flight, int& signal) {
  TRY(node, leader(signal));
  const uint32_t connections = connections_for(in_flight);
  std::vector<std::unique_ptr<Dialect>> dialects;
  for (uint32_t i = 0; i < connections; ++i)
    dialects.push_back(std::make_unique<DogfsDialect>(
        make_script(work, fmt::format("{}", ++scripts_)), in_flight / connections + 1));
  return Load::connect(node.address, std::move(dialects));
}

}  // namespace dogfs::tool
