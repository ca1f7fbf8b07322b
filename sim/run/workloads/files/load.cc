#include "sim/run/workloads/files/load.h"

#include <algorithm>
#include <utility>

#include "core/env/nursery.h"
#include "core/placement/policy.h"
#include "nodes/client/group_admin.h"
#include "sim/run/cluster/cluster.h"
#include "sim/run/workloads/appends/append_load.h"
#include "sim/run/workloads/files/checker.h"
#include "sim/run/workloads/files/lane.h"
#include "sim/world/host.h"
#include "sim/world/world.h"

namespace dogfs::sim {
namespace {

constexpr Duration kRetryPause = 200ms;
constexpr Duration kProbeEvery = 1s;
// A run waits for garbage to go only if that is soon.
constexpr Duration kGraceAwaitedMax = 30s;
constexpr Duration kMendedWithin = 120s;

Task<> make_directory(Checker& checker, std::string path) {
  Operation make;
  make.client = Checker::kNumber;
  make.act = Act::kMakeDirectory;
  make.path = std::move(path);
  co_await checker.insist(std::move(make), {});
}

}  // namespace

Load::Load(World& world, Cluster& cluster, const Scenario& scenario)
    : world_(world),
      cluster_(cluster),
      scenario_(scenario),
      checker_(&world.add_host("checker", {})) {
  uint32_t number = 0;
  for (const Workload& load : scenario.workload)
    for (uint32_t i = 0; i < load.clients; ++i)
      clients_.push_back({&load, ++number, cluster.add_client().name()});
  for (size_t i = 0; i < clients_.size(); ++i)
    cluster.clients()[i]->set_main([this, i](Env& env) { return client_main(env, i); });
  checker_->set_main([this](Env& env) { return checker_main(env); });
}

void Load::set_up() { checker_->boot(); }

void Load::start_clients() {
  for (size_t i = 0; i < clients_.size(); ++i) {
    running_.insert(clients_[i].host);
    if (!cluster_.clients()[i]->up()) cluster_.clients()[i]->boot();
  }
}

Task<> Load::client_main(Env& env, size_t index) {
  nodes::Client client(env, cluster_.client_options());
  co_await nursery(env, [&](Nursery& children) {
    children.spawn(client.run());
    return run_lanes(env, client, index);
  });
}

Task<> Load::run_lanes(Env& env, nodes::Client& client, size_t index) {
  co_await nursery(env, [&](Nursery& lanes) {
    for (uint32_t lane = 0; lane < clients_[index].workload->at_once; ++lane)
      lanes.spawn(run_lane(env, client, index, lane));
    return lanes.join();
  });
  running_.erase(clients_[index].host);
}

bool Load::load_is_over(const Workload& load) const {
  if (stopping_) return true;
  return world_.now() >= Instant(load.until) &&
         record_.done_by_clients >= scenario_.expect.operations_min;
}

Task<> Load::run_lane(Env& env, nodes::Client& shared, size_t index, uint32_t lane) {
  const Client& client = clients_[index];
  User user(world_, env, shared, record_);
  co_await ask_in_turn(user, *client.workload, client.number, env.random().fork("workload", lane),
                       [&] { return load_is_over(*client.workload); });
}

Task<> Load::checker_main(Env& env) {
  nodes::Client client(env, cluster_.client_options());
  User user(world_, env, client, record_);
  nodes::GroupAdmin admin(env, cluster_.metadata_addresses(), cluster_.client_options().cluster);
  std::vector<GroupOperator::Server> servers;
  for (size_t i = 0; i < cluster_.metadata().size(); ++i)
    servers.push_back({cluster_.metadata()[i]->name(), cluster_.metadata_addresses()[i]});
  GroupOperator person(env, admin, std::move(servers), operator_counts_, operator_acts_);
  person.on_removal([this](const std::string& name) { cluster_.keyring().expose(name); });
  co_await nursery(env, [&](Nursery& children) {
    children.spawn(client.run());
    children.spawn(admin.run());
    children.spawn(operate(env, person));
    children.spawn(look_after_servers(env, admin));
    return checker_loop(env, client, admin, user);
  });
}

Task<> Load::checker_loop(Env& env, nodes::Client& client, nodes::GroupAdmin& admin, User& user) {
  Checker checker(user);
  co_await checker.make_directories();
  if (scenario_.cluster.known_content) co_await set_content_modes(env, client);
  if (scenario_.appending.clients > 0) co_await make_directory(checker, AppendLoad::kDirectory);
  set_up_ = true;
  while (!verifying_) {
    co_await checker.probe();
    for (Duration waited{}; waited < kProbeEvery && !verifying_; waited += kRetryPause)
      co_await env.sleep(kRetryPause);
  }
  co_await checker.try_everything();
  co_await checker.read_everything(final_reads_);
  co_await checker.walk_everything({AppendLoad::kDirectory}, final_tree_);
  if (can_be_whole()) co_await await_redundancy(env, admin);
  // A server that stays away confirms no deletion.
  const bool all_confirm = std::ranges::none_of(
      cluster_.chunk(), [this](Host* host) { return cluster_.is_excused(*host); });
  if (all_confirm && scenario_.cluster.deletion_grace <= kGraceAwaitedMax) {
    co_await await_compaction(env);
    co_await await_no_garbage(env, client);
    quiet_ = true;
  }
  verified_ = true;
}

// The first two are those of a workload with a depth.
Task<> Load::set_content_modes(Env& env, nodes::Client& client) {
  using metadata::ContentMode;
  constexpr ContentMode kModes[] = {ContentMode::kDedup, ContentMode::kSha256, ContentMode::kDedup};
  for (size_t i = 0; i < std::size(kModes); ++i)
    while (!co_await client.set_layout(top_directory(i), {.content_mode = kModes[i]}, false))
      co_await env.sleep(kRetryPause);
}

Task<> Load::operate(Env& env, GroupOperator& person) {
  while (!set_up_) co_await env.sleep(kRetryPause);
  if (scenario_.operator_every > 0s)
    co_await person.work(scenario_.operator_every, &bringing_back_);
  while (!bringing_back_) co_await env.sleep(kRetryPause);
  std::vector<std::string> names;
  for (Host* host : cluster_.metadata())
    if (!cluster_.is_excused(*host) && !cluster_.is_given_up(*host)) names.push_back(host->name());
  if (scenario_.operator_every > 0s) co_await person.bring_back(std::move(names));
  brought_back_ = true;
}

Task<> Load::look_after_servers(Env& env, nodes::GroupAdmin& admin) {
  while (!set_up_) co_await env.sleep(kRetryPause);
  std::vector<std::string> servers;
  for (Host* host : cluster_.chunk()) servers.push_back(host->name());
  ServerOperator person(env, admin, std::move(servers), server_counts_);
  if (scenario_.drain_every > 0s) co_await person.work(scenario_.drain_every, &bringing_back_);
  while (!bringing_back_) co_await env.sleep(kRetryPause);
  co_await person.let_all_serve();
  servers_serve_ = true;
}

// Enough servers are left for all shards of a block.
bool Load::can_be_whole() const {
  const auto policy = placement::Policy::parse(scenario_.cluster.policy);
  const auto left = std::ranges::count_if(
      cluster_.chunk(), [this](Host* host) { return !cluster_.is_excused(*host); });
  return scenario_.expect.durable && static_cast<uint32_t>(left) >= policy->width();
}

// What the leader says has to agree with what is there.
Task<> Load::await_redundancy(Env& env, nodes::GroupAdmin& admin) {
  const Instant deadline = env.now() + kMendedWithin;
  for (;;) {
    const auto view = co_await admin.view();
    const std::string lack = lack_();
    const bool whole = view && is_whole(view->repair);
    if (whole && lack.empty()) co_return;
    if (env.now() >= deadline) {
      unmended_ = lack.empty() ? "no block lacks anything" : lack;
      if (view)
        unmended_ += fmt::format(
            "; the leader says: surveyed {}, {} lack shards, {} lost, {} unreadable, {} moving, {} "
            "balancing, {} under way, {} without place",
            view->repair.surveyed, view->repair.blocks, view->repair.lost, view->repair.unreadable,
            view->repair.moving, view->repair.balancing, view->repair.under_way,
            view->repair.without_place);
      co_return;
    }
    co_await env.sleep(1s);
  }
}

// Whether it came to an end is for the oracle of space to say.
Task<> Load::await_compaction(Env& env) {
  const Instant deadline = env.now() + kCompactedWithin;
  while (env.now() < deadline && !compacted_()) co_await env.sleep(1s);
}

// Once nobody makes more of it, what was removed is gone from the chunk servers (P5).
Task<> Load::await_no_garbage(Env& env, nodes::Client& client) {
  for (;;) {
    const auto status = co_await client.cluster_status();
    const bool clean = status && status->counters.garbage_blocks == 0;
    if (clean && status->counters.former_generations == 0) co_return;
    co_await env.sleep(1s);
  }
}

}  // namespace dogfs::sim
