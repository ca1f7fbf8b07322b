#include "tools/bench/network/network_fixture.h"

#include <algorithm>
#include <cstdlib>
#include <fstream>
#include <utility>

#include <fmt/ranges.h>
#include <unistd.h>

#include "tools/bench/gateway/s3_stores.h"
#include "tools/bench/process_usage.h"
#include "tools/bench/timed_command.h"
#include "tools/dogfs/cli/companion.h"
#include "tools/dogfs/cli/held_signals.h"
#include "tools/dogfs/cluster_commands/cluster_control.h"
#include "tools/dogfs/cluster_commands/cluster_tokens.h"
#include "tools/dogfs/local_cluster/local_secrets.h"
#include "tools/staging/staged_cluster.h"

namespace dogfs::tool {
namespace {

constexpr uint16_t kSceneServerPort = 7000;  // shared, since each server has its own IP address

struct MachineTicks {
  double busy = 0;
  double all = 0;
};

// Reads the machine's CPU ticks from /proc/stat, whose fourth and fifth columns are idle time.
MachineTicks machine_ticks() {
  std::ifstream table("/proc/stat");
  std::string label;
  table >> label;
  MachineTicks sum;
  double ticks = 0;
  for (int column = 1; column <= 8 && table >> ticks; ++column) {
    sum.all += ticks;
    if (column != 4 && column != 5) sum.busy += ticks;
  }
  return sum;
}

double cpu_seconds_so_far(std::optional<int> process) {
  return process ? static_cast<double>(process_usage(*process).cpu_us) / 1e6 : 0;
}

// The CPU time of a gateway's or mount's whole process group, since a mount has a worker process.
double cpu_seconds_of_agent(std::optional<int> leader) {
  if (!leader) return 0;
  double sum = 0;
  std::error_code error;
  for (const auto& entry : std::filesystem::directory_iterator("/proc", error)) {
    const auto process =
        static_cast<int>(std::strtol(entry.path().filename().c_str(), nullptr, 10));
    if (process > 0 && ::getpgid(process) == *leader) sum += cpu_seconds_so_far(process);
  }
  return sum;
}

}  // namespace

Result<std::unique_ptr<NetworkFixture>> NetworkFixture::make(const std::filesystem::path& directory,
                                                             const sim::NetworkShape& shape,
                                                             HeldSignals& signals) {
  LocalClusterShape local{.secure = true};
  const std::vector<std::string> servers =
      StagedCluster::names({.metadata = local.metadata, .chunk = local.chunk});
  std::vector<std::string> hosts = servers;
  hosts.emplace_back(kClientHost);
  TRY(network, StagedNetwork::make(std::move(hosts)));
  TRY_VOID(network->shape(shape));
  for (const std::string& server : servers)
    local.addresses.push_back({network->address_of(server), kSceneServerPort});
  for (const char* variable :
       {"DOGFS_ACCESS_KEY", "DOGFS_SECRET_KEY", "DOGFS_FINGERPRINT", "DOGFS_PROFILE"})
    ::unsetenv(variable);
  TRY(place, Workplace::make(directory));
  TRY(cluster, LocalCluster::create(directory / "cluster", local));
  std::unique_ptr<NetworkFixture> scene(
      new NetworkFixture(std::move(network), std::move(place), std::move(cluster), signals));
  TRY_VOID(scene->start_servers());
  ::setenv("DOGFS_PROFILE", admin_profile_file(scene->cluster_).c_str(), 1);
  return scene;
}

NetworkFixture::NetworkFixture(std::unique_ptr<StagedNetwork> network, Workplace place,
                               LocalCluster cluster, HeldSignals& signals)
    : network_(std::move(network)),
      place_(std::move(place)),
      cluster_(std::move(cluster)),
      up_(cluster_),
      signals_(signals) {}

// Starts each server in its own network namespace, which bring_up() would not do.
Result<void> NetworkFixture::start_servers() {
  for (const bool metadata : {true, false}) {
    std::vector<LocalNode> servers = cluster_.nodes();
    std::erase_if(servers, [=](const LocalNode& node) { return node.metadata() != metadata; });
    if (!metadata) TRY_VOID(hand_out_tokens(cluster_, servers));
    for (const LocalNode& node : servers)
      TRY_VOID(network_->within(node.name, [&] { return cluster_.start(node); }));
  }
  return wait_until_whole(cluster_, [](const LocalNode&, const std::string&) {});
}

Result<void> NetworkFixture::check_not_interrupted() {
  if (signals_.signal() != 0) return fail(Code::kUnavailable, "interrupted");
  return {};
}

Result<void> NetworkFixture::command(const std::vector<std::string>& words) {
  TRY_VOID(check_not_interrupted());
  TRY(cost, run_timed(words, directory() / "command.log", signals_));
  commands_cpu_seconds_ += cost.cpu_us / 1e6;
  return {};
}

// Runs a `dogfs` command with the servers' addresses, as a client on another machine would.
Result<void> NetworkFixture::dogfs(std::vector<std::string> words) {
  TRY(program, server_program());
  std::vector<std::string> addresses;
  for (const Address& address : cluster_.metadata_addresses())
    addresses.push_back(address.to_string());
  words.insert(words.begin(), program);
  words.push_back(fmt::format("--cluster={}", fmt::join(addresses, ",")));
  return command(words);
}

double NetworkFixture::servers_cpu_seconds() const {
  double sum = 0;
  for (const LocalNode& node : cluster_.nodes())
    sum += cpu_seconds_so_far(cluster_.process(node).running());
  return sum;
}

TransferCost NetworkFixture::measure(const Work& work, std::optional<int> agent) {
  const auto so_far = [&] {
    return TransferCost{.traffic = network_->traffic(kClientHost),
                        .client_cpu_seconds = commands_cpu_seconds_ + cpu_seconds_of_agent(agent),
                        .servers_cpu_seconds = servers_cpu_seconds(),
                        .bench_cpu_seconds = cpu_seconds_so_far(::getpid())};
  };
  const TransferCost before = so_far();
  const MachineTicks ticks_before = machine_ticks();
  Result<void> done;
  const double seconds = seconds_taken([&] { done = on_client(work); });
  const MachineTicks ticks = machine_ticks();
  const TransferCost after = so_far();
  return {.seconds = seconds,
          .traffic = {.sent = after.traffic.sent - before.traffic.sent,
                      .received = after.traffic.received - before.traffic.received,
                      .overflows = after.traffic.overflows - before.traffic.overflows},
          .client_cpu_seconds = after.client_cpu_seconds - before.client_cpu_seconds,
          .servers_cpu_seconds = after.servers_cpu_seconds - before.servers_cpu_seconds,
          .bench_cpu_seconds = after.bench_cpu_seconds - before.bench_cpu_seconds,
          .machine_busy =
              (ticks.busy - ticks_before.busy) / std::max(1.0, ticks.all - ticks_before.all),
          .failed = done ? 0U : 1U,
          .error = done ? std::nullopt : std::optional(done.error())};
}

}  // namespace dogfs::tool
