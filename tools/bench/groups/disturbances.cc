#include "tools/bench/groups/disturbances.h"

#include <algorithm>
#include <chrono>
#include <csignal>
#include <functional>

#include <nlohmann/json.hpp>

#include "core/env/env.h"
#include "core/env/nursery.h"
#include "nodes/client/client.h"
#include "tools/bench/groups/group_work.h"
#include "tools/bench/groups/grouped_cluster.h"
#include "tools/bench/process_usage.h"
#include "tools/dogfs/cli/output.h"
#include "tools/dogfs/cluster_commands/cluster_control.h"
#include "tools/dogfs/session/cluster_target.h"

namespace dogfs::tool {
namespace {

constexpr Duration kBaselineTime = 1s;  // time for the clients to find their groups
constexpr Duration kReturnLimit = 1800s;
constexpr Duration kAskReturnedEvery = 20ms;

double in_ms(std::chrono::duration<double, std::milli> duration) { return duration.count(); }

// One client for each group creates files in that group, one at a time, so that a group that
// pauses holds up no other. Operations count if they end after the disturbance has begun.
class Disturbance {
 public:
  using Act = std::function<Task<Result<void>>(Env&)>;
  struct Writer {
    GroupId group;
    std::vector<uint32_t> directories;
    uint64_t operations = 0;
    uint64_t failed = 0;
    double longest_ms = 0;
  };

  Disturbance(std::string name, Act act, double seconds)
      : name_(std::move(name)),
        act_(std::move(act)),
        after_(std::chrono::duration_cast<Duration>(std::chrono::duration<double>(seconds))) {}

  Result<void> run(GroupedCluster& cluster) {
    group_work::Directories directories;
    TRY_VOID(cluster.with_client(
        [&](Env&, nodes::Client& client) { return group_work::find_groups(client, directories); }));
    for (auto& [group, numbers] : directories) writers_.push_back({group, std::move(numbers)});
    TRY_VOID(cluster.run({.clients = static_cast<uint32_t>(writers_.size()),
                          .over = [this](Env& env, nodes::Client&) { return disturb(env); }},
                         [this](nodes::Client& client, uint32_t worker, uint64_t turn) {
                           return write(client, writers_[worker], turn);
                         }));
    return acted_;
  }

  const std::vector<Writer>& writers() const { return writers_; }
  uint64_t sum(uint64_t Writer::* count) const {
    uint64_t total = 0;
    for (const Writer& writer : writers_) total += writer.*count;
    return total;
  }
  double act_ms() const { return act_ms_; }

 private:
  Task<bool> disturb(Env& env) {
    co_await env.sleep(kBaselineTime);
    begun_ = true;
    const Instant begin = env.now();
    acted_ = co_await act_(env);
    act_ms_ = in_ms(env.now() - begin);
    co_await env.sleep(after_);
    co_return true;
  }

  Task<Result<uint64_t>> write(nodes::Client& client, Writer& writer, uint64_t turn) {
    const uint32_t directory = writer.directories[turn % writer.directories.size()];
    const auto begin = std::chrono::steady_clock::now();
    const auto made = co_await group_work::create(
        client, group_work::path_in(directory, fmt::format("{}-{}", name_, turn)));
    if (!begun_) co_return made;
    ++writer.operations;
    if (!made) ++writer.failed;
    writer.longest_ms =
        std::max(writer.longest_ms, in_ms(std::chrono::steady_clock::now() - begin));
    co_return uint64_t{0};
  }

  const std::string name_;
  const Act act_;
  const Duration after_;
  std::vector<Writer> writers_;
  bool begun_ = false;
  Result<void> acted_;
  double act_ms_ = 0;
};

// Picks a server that leads a metadata group, avoiding the root group's leader if possible.
LocalNode group_leader_to_kill(const GroupedCluster& cluster, const GroupSpread& spread) {
  const NodeId root = spread.leaders.begin()->second;
  NodeId chosen = root;
  for (const auto& [group, leader] : spread.leaders)
    if (leader != root) chosen = leader;
  const auto found = std::ranges::find(cluster.servers(), chosen, &LocalNode::id);
  return found == cluster.servers().end() ? cluster.servers().front() : *found;
}

Task<Result<void>> kill_at_once(ServerProcess process) { co_return process.signal(SIGKILL); }

Task<Result<void>> write_marks(nodes::Client& client) {
  for (uint32_t i = 0; i < group_work::kSpreadDirectories; ++i)
    CO_TRY_VOID(co_await group_work::create(client, group_work::path_in(i, "mark")));
  co_return Result<void>();
}

Task<> look_for_marks(Nursery& children, Env& env, nodes::Client& client, uint32_t& seen) {
  children.spawn(client.run());
  const Instant end = env.now() + kReturnLimit;
  while (seen < group_work::kSpreadDirectories && env.now() < end) {
    if (co_await client.attributes(group_work::path_in(seen, "mark")))
      ++seen;
    else
      co_await env.sleep(kAskReturnedEvery);
  }
}

// Waits until `server` has applied the marker files. Stale reads show this, because the server
// answers them from its own state.
Task<Result<void>> wait_for_marks(Env& env, LocalCluster cluster, LocalNode server) {
  nodes::ClientOptions options = ClusterTarget::of(cluster).client_options();
  options.metadata = {server.address};
  options.stale = true;
  nodes::Client client(env, options);
  uint32_t seen = 0;
  co_await nursery(env,
                   [&](Nursery& children) { return look_for_marks(children, env, client, seen); });
  if (seen == group_work::kSpreadDirectories) co_return Result<void>();
  co_return fail(Code::kDeadline, "{} has not caught up after {} s", server.name,
                 kReturnLimit / 1s);
}

}  // namespace

Result<void> measure_group_failover(Output& output, GroupedCluster& cluster, double seconds) {
  TRY(spread, cluster.settle());
  const LocalNode victim = group_leader_to_kill(cluster, spread);
  const ServerProcess process = cluster.cluster().process(victim);
  Disturbance death("failover", [&](Env&) { return kill_at_once(process); }, seconds);
  TRY_VOID(death.run(cluster));
  uint32_t led = 0;
  double own_ms = 0;
  double others_ms = 0;
  for (const Disturbance::Writer& writer : death.writers()) {
    const bool own = spread.leaders[writer.group] == victim.id;
    led += own ? 1 : 0;
    double& longest = own ? own_ms : others_ms;
    longest = std::max(longest, writer.longest_ms);
  }
  const uint64_t failed = death.sum(&Disturbance::Writer::failed);
  output.object({{"bench", "groups"},
                 {"part", "failover"},
                 {"groups_led", led},
                 {"failed", failed},
                 {"own_pause_ms", own_ms},
                 {"others_pause_ms", others_ms}});
  output.line(fmt::format(
      "{} killed: the {} groups that it led paused {:.0f} ms, the others {:.0f} ms; {} failed",
      victim.name, led, own_ms, others_ms, failed));
  TRY_VOID(cluster.cluster().process(victim).wait_until_gone(10s));
  return cluster.cluster().start(victim);
}

Result<void> measure_group_split(Output& output, GroupedCluster& cluster, double seconds) {
  TRY(spread, cluster.settle());
  const auto groups = static_cast<uint32_t>(spread.leaders.size() + 1);
  Disturbance split("split", [&](Env& env) { return cluster.split_into(env, groups); }, seconds);
  TRY_VOID(split.run(cluster));
  const uint64_t operations = split.sum(&Disturbance::Writer::operations);
  const uint64_t failed = split.sum(&Disturbance::Writer::failed);
  const double pause_ms =
      std::ranges::max(split.writers(), {}, &Disturbance::Writer::longest_ms).longest_ms;
  output.object({{"bench", "groups"},
                 {"part", "split"},
                 {"split_ms", split.act_ms()},
                 {"operations", operations},
                 {"failed", failed},
                 {"pause_ms", pause_ms}});
  output.line(
      fmt::format("a split took {:.0f} ms: {} of {} operations failed, longest pause {:.0f} ms",
                  split.act_ms(), failed, operations, pause_ms));
  return {};
}

Result<void> measure_group_restart(Output& output, GroupedCluster& cluster) {
  TRY(spread, cluster.settle());
  const LocalNode victim = group_leader_to_kill(cluster, spread);
  TRY_VOID(kill_server(cluster.cluster(), victim));
  TRY_VOID(cluster.with_client([](Env&, nodes::Client& client) { return write_marks(client); }));
  const auto begin = std::chrono::steady_clock::now();
  TRY_VOID(cluster.cluster().start(victim));
  TRY_VOID(cluster.with_client(
      [&](Env& env, nodes::Client&) { return wait_for_marks(env, cluster.cluster(), victim); }));
  const double seconds = in_ms(std::chrono::steady_clock::now() - begin) / 1000;
  const auto pid = cluster.cluster().process(victim).running();
  const uint64_t resident = pid ? process_usage(*pid).memory_bytes : 0;
  output.object({{"bench", "groups"},
                 {"part", "restart"},
                 {"caught_up_seconds", seconds},
                 {"resident_bytes", resident}});
  output.line(fmt::format("{} killed and started: caught up after {:.2f} s, with {} MiB",
                          victim.name, seconds, resident / limits::kMiB));
  return {};
}

}  // namespace dogfs::tool
