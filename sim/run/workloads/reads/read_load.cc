#include "sim/run/workloads/reads/read_load.h"

#include <algorithm>
#include <functional>

#include "core/env/nursery.h"
#include "nodes/client/group_admin.h"
#include "sim/check/groups/merged_log.h"
#include "sim/check/reads/pins.h"
#include "sim/run/cluster/machines.h"

namespace dogfs::sim {
namespace {

constexpr Duration kReadLoadPause = 200ms;

Task<> insist_on_upgrade(Env& env, nodes::GroupAdmin& admin) {
  while (!co_await admin.upgrade(false)) co_await env.sleep(kReadLoadPause);
}

}  // namespace

ReadLoad::ReadLoad(Machines& machines, const Scenario& scenario, Violations& violations)
    : machines_(machines),
      load_(scenario.reading),
      record_{.violations = violations,
              .clock = machines,
              .deletion_grace = scenario.cluster.deletion_grace,
              .durable = scenario.expect.durable && scenario.within_budget,
              .usual_cell_bytes = scenario.cluster.cell_bytes,
              .encrypted = scenario.reading.encrypted && machines.simulated() != nullptr},
      verified_(load_.clients),
      upgrades_(load_.clients > 0 && scenario.objects.clients == 0 && scenario.cluster.version) {
  if (record_.encrypted) keys_.emplace(*machines.simulated(), load_.until, record_);
  for (uint32_t i = 0; i < load_.clients; ++i)
    hosts_.push_back(
        machines.add(Machines::Part::kUser, [this, i](Env& env) { return client_main(env, i); }));
  if (record_.encrypted && record_.durable)
    rewrites_.emplace(*machines.simulated(), load_.until, record_);
}

void ReadLoad::start() {
  if (keys_) keys_->start();
  if (rewrites_) rewrites_->start();
  for (const std::string& host : hosts_) machines_.boot(host);
}

bool ReadLoad::verified() const {
  if (rewrites_ && !rewrites_->verified()) return false;
  return (!keys_ || keys_->verified()) && std::ranges::all_of(verified_, std::identity());
}

void ReadLoad::judge_pins(const MergedLog& log, Instant faults_until) {
  const PinnedRun run{.failures = record_.pinned_failures,
                      .committed_at = [&log](LogIndex index) { return log.committed_at(index); },
                      .faults_until = faults_until};
  if (load_.clients > 0 && log.is_whole())
    record_.tally["long_pins"] = check_pins(run, log.commands(), record_.violations);
}

void ReadLoad::count(Tally& tally) const {
  for (const auto& [name, count] : record_.tally) tally[name] += count;
}

// Some caches are so small that everything is pushed out again.
Task<> ReadLoad::client_main(Env& env, uint32_t number) {
  nodes::ClientOptions options = machines_.client_options();
  options.cache_bytes = size_t{128 << 10} << env.random().below(6);
  options.cache_repeats = env.random().chance(3, 4);
  nodes::Client client(env, std::move(options));
  co_await nursery(env, [&](Nursery& children) {
    children.spawn(client.run());
    return run_reader(env, client, number);
  });
}

Task<> ReadLoad::run_reader(Env& env, nodes::Client& client, uint32_t number) {
  if (verified_[number]) co_return;
  while (keys_ && !keys_->is_set_up()) co_await env.sleep(kReadLoadPause);
  {
    Reader reader(env, client, record_);
    const bool upgrades = upgrades_ && number == 0;
    co_await reader.open_lasting(upgrades);
    if (upgrades) co_await upgrade(env);
    for (; !verifying_; co_await env.sleep(load_.think))
      if (machines_.now() < Instant(load_.until)) co_await reader.step();
    if (record_.durable) co_await reader.read_undisturbed();
  }
  co_await env.sleep(kReadLoadPause);  // holds are released
  verified_[number] = true;
}

Task<> ReadLoad::upgrade(Env& env) {
  const nodes::ClientOptions options = machines_.client_options();
  nodes::GroupAdmin admin(env, options.metadata, options.cluster);
  co_await nursery(env, [&](Nursery& children) {
    children.spawn(admin.run());
    return insist_on_upgrade(env, admin);
  });
  upgrades_ = false;
}

}  // namespace dogfs::sim
