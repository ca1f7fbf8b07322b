#include "sim/run/workloads/reads/read_load.h"

#include <algorithm>
#include <functional>
#include <iterator>

#include "core/env/nursery.h"
#include "core/namespace/api/cluster_version.h"
#include "nodes/client/group_admin.h"
#include "sim/check/groups/merged_log.h"
#include "sim/check/reads/pins.h"
#include "sim/run/faults/random_faults.h"
#include "sim/run/workloads/pause.h"

namespace dogfs::sim {
namespace {

constexpr Duration kReadLoadPause = 200ms;

Task<> insist_on_upgrade(Env& env, nodes::GroupAdmin& admin) {
  while (!co_await admin.upgrade(false)) co_await env.sleep(kReadLoadPause);
}

void generate_reading(Random random, Scenario& scenario) {
  scenario.reading.clients = random.chance(1, 4) ? 2 : 1;
  scenario.reading.think = generate_duration(random, 300ms, 1s);
  scenario.reading.encrypted = random.chance(2, 3);
}

}  // namespace

ReadLoad::ReadLoad(const RunContext& run)
    : run_(run),
      machines_(run.machines),
      load_(run.scenario.reading),
      record_{.violations = run.violations,
              .clock = machines_,
              .operations = run.operations,
              .errors = run.errors,
              .deletion_grace = run.scenario.cluster.deletion_grace,
              .durable = run.scenario.expect.durable && run.scenario.within_budget,
              .usual_cell_bytes = run.scenario.cluster.cell_bytes,
              .encrypted = run.scenario.reading.encrypted && machines_.simulated() != nullptr},
      verified_(load_.clients),
      upgrades_(run.scenario.objects.clients == 0 && run.scenario.cluster.version) {
  if (record_.encrypted) keys_.emplace(*machines_.simulated(), load_.until, record_);
  for (uint32_t i = 0; i < load_.clients; ++i)
    hosts_.push_back(
        machines_.add(Machines::Part::kUser, [this, i](Env& env) { return client_main(env, i); }));
  if (record_.encrypted && record_.durable)
    rewrites_.emplace(*machines_.simulated(), load_.until, record_);
}

void ReadLoad::start() {
  if (keys_) keys_->start();
  if (rewrites_) rewrites_->start();
  for (const std::string& host : hosts_) machines_.boot(host);
}

bool ReadLoad::verified() {
  if (rewrites_ && !rewrites_->verified()) return false;
  return (!keys_ || keys_->verified()) && std::ranges::all_of(verified_, std::identity());
}

void ReadLoad::find_violations(const RunEvidence& evidence) {
  if (keys_) keys_->find_violations();
  if (evidence.log == nullptr || !evidence.log->is_whole()) return;
  const MergedLog& log = *evidence.log;
  const PinnedRun run{.failures = record_.pinned_failures,
                      .committed_at = [&log](LogIndex index) { return log.committed_at(index); },
                      .faults_until = Instant(run_.scenario.faults_until)};
  record_.tally["long_pins"] = check_pins(run, log.commands(), record_.violations);
}

void ReadLoad::count(Tally& tally) const {
  for (const auto& [name, count] : record_.tally) tally[name] += count;
}

// Runs a reader with a random cache size, sometimes so small that everything is evicted.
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
    reader.report_as(hosts_[number]);
    const auto is_over = [this] { return verifying_; };
    for (; !is_over(); co_await pause_unless(env, load_.think, is_over))
      if (machines_.now() < Instant(load_.until)) co_await reader.step();
    reader.report_as({});
    if (run_.scenario.expect.durable) co_await reader.read_undisturbed();
  }
  co_await env.sleep(kReadLoadPause);  // lets the pins be released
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

constexpr Floor kReadFloors[] = {
    {"open_reads", 107, 100},
    {"open_reads.format_1", 4},
    {"open_reads.relocations", 85, 2},
    {"open_reads.refused_after_change", 40},
    {"open_reads.in_shared_frames", 104, 8},
    {"open_reads.bytes_ahead", 104, 100'000},
    {"open_reads.bytes_repeated", 71, 10'000},
    {"open_files_cut", 104},
    {"pinned_reads.after_grace", 60},
    {"long_pins", 6},
    {"open_reads.encrypted", 46, 100},
    {"files_rewritten", 40, 3},
    {"versions_rewritten", 34, 2},
    {"key_streams_judged", 46, 2},
    {"encryption_probes", 46},
    {"unwarned_puts", 34},
    {"master_keys_rotated", 37},
    {"key_mishaps", 37},
};

WorkloadKind read_workload() {
  return {.name = "the readers of open files",
          .is_in = [](const Scenario& scenario) { return scenario.reading.clients > 0; },
          .make = make_workload<ReadLoad>,
          .on_real_servers = true,
          .verifies = "every open file was read",
          .draw = generate_reading,
          .weight = 6,
          .figures = {"open_reads"},
          .floors = {std::begin(kReadFloors), std::end(kReadFloors)}};
}

}  // namespace dogfs::sim
