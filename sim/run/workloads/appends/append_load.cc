#include "sim/run/workloads/appends/append_load.h"

#include <algorithm>
#include <map>
#include <memory>
#include <tuple>

#include "core/env/nursery.h"
#include "nodes/client/appender.h"
#include "nodes/client/client.h"
#include "sim/run/faults/random_faults.h"
#include "sim/run/workloads/pause.h"

namespace dogfs::sim {
namespace {

constexpr const char* kAppendChecker = "append-checker";

Appending draw_appending(Random random) {
  Appending load;
  load.clients = static_cast<uint32_t>(random.between(1, 3));
  load.at_once = static_cast<uint32_t>(random.between(1, 3));
  load.files = static_cast<uint32_t>(random.between(1, 3));
  load.size_max = uint64_t{1} << random.between(6, 16);
  load.think = std::chrono::milliseconds(50 * load.clients * load.at_once + random.below(100));
  return load;
}

// In a quarter of the runs that append: chunk servers crash at an operation on their disk and are
// soon back, so that a primary may come back while its writers still wait for it.
void draw_crashes(Random random, Scenario& scenario) {
  if (!random.chance(1, 4)) return;
  for (int i = 0; i < 40; ++i)
    scenario.faults.push_back(
        {.at = generate_duration(random, kFaultsFrom, kFaultsUntil - 1s),
         .kind = random.chance(1, 2) ? FaultKind::kKill : FaultKind::kPowerLoss,
         .victim = "chunk:any",
         .peer = {},
         .amount = random.between(1, 8),
         .duration = generate_duration(random, 40ms, 200ms)});
}

void draw_append_load(Random random, Scenario& scenario) {
  scenario.appending = draw_appending(random.fork("appending"));
  draw_crashes(random.fork("crashes"), scenario);
}

}  // namespace

AppendLoad::AppendLoad(const RunContext& run)
    : run_(run),
      machines_(run.machines),
      options_(machines_.client_options()),
      load_(run.scenario.appending),
      over_(load_.clients) {
  for (uint32_t i = 0; i < load_.clients; ++i)
    hosts_.push_back(machines_.add(Machines::Part::kUser,
                                   [this, i](Env& env) { return client_main(env, i + 1); }));
  machines_.add_checker(kAppendChecker, [this](Env& env) { return checker_main(env); });
}

void AppendLoad::start() {
  running_ = load_.clients;
  for (const std::string& host : hosts_) machines_.boot(host);
}

// The checker would wait for ever for a file that is lost.
void AppendLoad::verify() {
  verified_ = !run_.scenario.expect.durable;
  if (!verified_) machines_.boot(kAppendChecker);
}

void AppendLoad::find_violations(const RunEvidence&) { appends_.find_violations(verified_); }

void AppendLoad::count(Tally& tally) const { appends_.count(tally); }

std::string AppendLoad::path(uint64_t file) const { return fmt::format("{}/{}", kDirectory, file); }

// One that was started anew goes on with new records.
Task<> AppendLoad::client_main(Env& env, uint32_t number) {
  nodes::Client client(env, options_);
  co_await nursery(env, [&](Nursery& children) {
    children.spawn(client.run());
    return run_lanes(env, client, number);
  });
}

Task<> AppendLoad::run_lanes(Env& env, nodes::Client& client, uint32_t number) {
  co_await nursery(env, [&](Nursery& lanes) {
    for (uint32_t lane = 0; lane < load_.at_once; ++lane)
      lanes.spawn(run_lane(env, client, number, lane));
    return lanes.join();
  });
  if (!over_[number - 1]) --running_;
  over_[number - 1] = true;
}

Task<> AppendLoad::run_lane(Env& env, nodes::Client& client, uint32_t number, uint32_t lane) {
  Random random = env.random().fork("append", lane);
  const JudgedAppends::Caller caller{number, hosts_[number - 1]};
  std::map<std::string, std::unique_ptr<nodes::Appender>> open;
  while (!stopping_ && machines_.now() < Instant(load_.until)) {
    const std::string file = path(random.below(load_.files));
    if (random.chance(1, 8)) {
      std::ignore = co_await appends_.read(client, caller, file);
    } else {
      auto& appender = open[file];
      if (!appender) {
        auto opened = co_await appends_.open(client, caller, file);
        if (opened) appender = std::move(*opened);
      }
      const auto size = random.between(kRecordBytesMin, load_.size_max);
      if (appender) std::ignore = co_await appends_.append(*appender, caller, file, size);
      if (random.chance(1, 16)) appender.reset();
    }
    const Duration pause(
        static_cast<int64_t>(random.below(2 * static_cast<uint64_t>(load_.think.count()) + 1)));
    co_await pause_unless(env, pause, [this] { return stopping_; });
  }
}

Task<> AppendLoad::checker_main(Env& env) {
  // It starts late, when the first metadata servers may have been replaced.
  nodes::Client client(env, machines_.client_options());
  co_await nursery(env, [&](Nursery& children) {
    children.spawn(client.run());
    return check_all(env, client);
  });
}

Task<> AppendLoad::check_all(Env& env, nodes::Client& client) {
  for (uint64_t file = 0; file < load_.files; ++file)
    co_await appends_.check(env, client, path(file));
  verified_ = true;
}

WorkloadKind append_workload() {
  return {.name = "the appenders",
          .is_in = [](const Scenario& scenario) { return scenario.appending.clients > 0; },
          .make = make_workload<AppendLoad>,
          .on_real_servers = true,
          .verifies = "every file was appended to and read",
          .draw = draw_append_load,
          .weight = 7,
          .figures = {"appends", "append_reads"},
          .floors = {{"appends", 174, 70},
                     {"append_reads", 174, 9},
                     {"appends_unknown", 11},
                     {"appends_repeated", 192},
                     {"census_records", 187, 70}}};
}

}  // namespace dogfs::sim
