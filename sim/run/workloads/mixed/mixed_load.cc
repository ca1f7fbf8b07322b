#include "sim/run/workloads/mixed/mixed_load.h"

#include <algorithm>
#include <chrono>
#include <functional>
#include <tuple>
#include <utility>

#include "nodes/gateway/gateway.h"
#include "nodes/metadata/state/clock_vote.h"
#include "sim/check/encryption/secrecy.h"
#include "sim/run/workloads/mixed/actor.h"
#include "sim/run/workloads/mixed/settings_operator.h"
#include "sim/run/workloads/mounts/kernel.h"
#include "sim/run/workloads/mounts/unmounted_client.h"
#include "sim/run/workloads/pause.h"
#include "sim/world/disk_image.h"
#include "sim/world/world.h"

namespace dogfs::sim {
namespace {

constexpr const char* kMixedOperator = "mixed-operator";
constexpr Duration kMixedPause = 200ms;
constexpr Duration kMixedTimeout = 8s;
// Allows for an election, and for a client's timeout on an unresponsive server.
constexpr Duration kMixedSettleTime = 8s;

mount::MountOptions mixed_mount_options(const ClusterShape& shape) {
  return {.shared = true,
          .memory_bytes = 32 << 20,
          .renew_every = shape.claim_silence / 6,
          .timeout = kMixedTimeout};
}

mixed::SharedRunFacts surroundings_of(const Scenario& scenario, WallTime wall_start) {
  mixed::SharedRunFacts out{.wall_start = wall_start, .durable = scenario.expect.durable};
  for (const auto* faults : {&scenario.faults, &scenario.lasting})
    for (const Fault& fault : *faults)
      if (fault.kind == FaultKind::kWallClock)
        out.clock_error +=
            std::chrono::milliseconds(fault.amount * times_of(fault, scenario.faults_until).size());
  // A server that follows another machine's clock has read it over the network, and counts on by
  // its own monotonic clock, which drifts.
  if (out.clock_error > 0s) out.clock_error += nodes::kClockTolerance;
  out.calm_from = calm_from(scenario);
  return out;
}

// Lets a stat understate a file's redundancy, but never overstate it. A conversion records a weaker
// policy before it re-encodes, a stronger policy afterwards, and does not weaken shared blocks.
void allow_modest_stats(mixed::Journal& journal) {
  for (mixed::JournalStep& step : journal.steps) {
    if (!step.losses || !step.after) continue;
    if (const mixed::InventoryItem* item = step.after->current(step.path))
      step.losses = std::max(*step.losses, item->losses);
  }
}

Task<> pause_for_about(Env& env, Duration mean, std::function<bool()> is_over) {
  const Duration pause = mean * static_cast<int64_t>(env.random().between(1, 200)) / 100;
  return pause_unless(env, pause, std::move(is_over));
}

}  // namespace

MixedLoad::MixedLoad(const RunContext& run)
    : run_(run),
      load_(run.scenario.mixed),
      workspaces_(run.machines, run.errors, [this] { return committed_rows(); }) {
  workspaces_.surroundings = surroundings_of(
      run.scenario, run.simulation == nullptr ? WallTime() : run.simulation->world.wall_start());
  gateway_ =
      run.machines.add(Machines::Part::kGateway, [this](Env& env) { return gateway_main(env); });
  add_clients(Machines::Part::kClient, mixed::ClientKind::kNative);
  add_clients(Machines::Part::kClient, mixed::ClientKind::kS3);
  add_clients(Machines::Part::kMount, mixed::ClientKind::kMount);
  run.machines.add_checker(kMixedOperator, [this](Env& env) {
    return run_as_operator(env, run_.machines.client_options(),
                           [this](OperatorClients clients) { return run_operator(clients); });
  });
}

void MixedLoad::add_clients(Machines::Part part, mixed::ClientKind via) {
  for (uint32_t i = 0; i < load_.clients; ++i)
    clients_.push_back(run_.machines.add(part, [this, via, index = clients_.size()](Env& env) {
      return client_main(env, clients_[index], via);
    }));
}

void MixedLoad::start() { run_.machines.boot(kMixedOperator); }

// Returns no tables while the replay lags: it stops at the first entry that no server has applied.
mixed::GroupTables MixedLoad::committed_rows() const {
  if (run_.simulation == nullptr) return {};
  const MergedLog& log = run_.simulation->census.log();
  if (log.applied().value != run_.simulation->watch.order().size()) return {};
  return log.tables();
}

Task<> MixedLoad::gateway_main(Env& env) {
  nodes::GatewayOptions options;
  options.listen = run_.machines.gateway_address(gateway_);
  options.client = run_.machines.client_options();
  options.client.operation_limit = kMixedTimeout;
  options.s3.keys = {posix::visitor_key()};
  nodes::Gateway gateway(env, std::move(options));
  std::ignore = co_await gateway.run();
}

Task<> MixedLoad::client_main(Env& env, std::string name, mixed::ClientKind via) {
  nodes::ClientOptions options = run_.machines.client_options();
  options.operation_limit = options.append_limit = kMixedTimeout;
  co_await env.sleep(kMixedPause);  // until the gateway listens
  if (via == mixed::ClientKind::kMount) {
    mount::tune_client(mixed_mount_options(run_.scenario.cluster), options);
    options.asker = {.root = true};
    co_await run_as_operator(env, options,
                             [&](OperatorClients clients) { return keep_mounted(clients, name); });
  } else if (via == mixed::ClientKind::kNative) {
    co_await run_as_operator(env, options, [&](OperatorClients clients) {
      return keep_acting(env, name, via, mixed::native_interface(clients.client));
    });
  } else {
    co_await keep_acting(env, name, via,
                         mixed::gateway_interface(env, run_.machines.gateway_address(gateway_)));
  }
  finished_.insert(name);
}

Task<> MixedLoad::keep_mounted(OperatorClients clients, std::string name) {
  for (; !is_over(); co_await clients.env.sleep(kMixedPause)) {
    posix::Kernel kernel(clients.env, clients.client, mixed_mount_options(run_.scenario.cluster));
    const auto served = co_await kernel.serve([&] {
      return keep_acting(clients.env, name, mixed::ClientKind::kMount,
                         mixed::mount_interface(kernel));
    });
    if (!served) clients.env.log().info("not mounted: {}", served.error());
  }
}

Task<> MixedLoad::keep_acting(Env& env, std::string name, mixed::ClientKind via,
                              std::unique_ptr<mixed::Interface> interface) {
  mixed::Actor actor(env, workspaces_, &run_.operations, std::move(name), via,
                     std::move(interface));
  for (; !is_over(); co_await pause_for_about(env, load_.think, [this] { return is_over(); }))
    co_await actor.take_turn();
  co_await actor.close_files();
  co_await actor.look_after_errors();
}

Task<> MixedLoad::run_operator(OperatorClients clients) {
  mixed::SettingsOperator settings(clients, workspaces_, run_.scenario.cluster);
  while (!co_await settings.add_workspace()) co_await clients.env.sleep(kMixedPause);
  run_.machines.boot_soon(gateway_);
  for (const std::string& client : clients_) run_.machines.boot_soon(client);
  started_ = true;
  while (!is_over()) {
    if (workspaces_.in_use().size() > load_.clients)
      co_await settings.change_a_setting();
    else if (co_await settings.add_workspace())
      continue;
    co_await pause_for_about(clients.env, load_.change_every, [this] { return is_over(); });
  }
  while (!verifying_ || finished_.size() < clients_.size()) co_await clients.env.sleep(kMixedPause);
  co_await audit(clients.env);
  verified_ = true;
}

// Reads all files, after the two lease periods that it takes to finish a killed mount's version.
Task<> MixedLoad::audit(Env& env) {
  if (run_.simulation != nullptr)
    co_await env.sleep(2 * run_.scenario.cluster.claim_silence + kMixedSettleTime);
  mixed::Actor auditor(env, workspaces_, nullptr, kMixedOperator, mixed::ClientKind::kS3,
                       mixed::gateway_interface(env, run_.machines.gateway_address(gateway_)));
  for (mixed::Workspace& workspace : workspaces_.all) {
    if (workspace.journal.steps.empty()) continue;
    co_await auditor.audit(workspace);
    workspace.journal.settled = workspace.journal.steps.back().after != nullptr;
  }
}

void MixedLoad::find_violations(const RunEvidence&) {
  for (mixed::Workspace& workspace : workspaces_.all) {
    if (run_.scenario.convert_every > 0s) allow_modest_stats(workspace.journal);
    if (run_.scenario.expect.durable)
      check_contents(workspace.journal, workspaces_.tally, run_.violations);
    check_effects(workspace.journal, workspaces_.surroundings, workspaces_.tally, run_.violations);
    check_lasting_rules(workspace.journal, workspaces_.tally, run_.violations);
  }
  if (run_.simulation == nullptr) return;
  const Cluster& cluster = run_.simulation->cluster;
  for (const auto* hosts : {&cluster.metadata(), &cluster.chunk()})
    for (Host* host : *hosts)
      for (const std::string& path : host->disk_image().files())
        check_secrecy(host->name() + ':' + path, *host->disk_image().durable_bytes(path), {},
                      run_.violations);
}

void MixedLoad::count(Tally& tally) const {
  tally["mixed_runs"] = 1;
  tally["mixed_workspaces"] = workspaces_.all.size();
  tally["service_runs_with_mounts"] = run_.scenario.expect.service.empty() ? 0 : 1;
  for (const auto& [name, count] : workspaces_.tally) tally[name] += count;
  for (const mixed::Workspace& workspace : workspaces_.all)
    for (const mixed::JournalStep& step : workspace.journal.steps) {
      if (step.is_done())
        ++tally[fmt::format("mixed.{}_{}", name_of(step.via), name_of(step.action))];
      if (step.is_open() && step.changes()) ++tally["mixed_unknown"];
    }
}

}  // namespace dogfs::sim
