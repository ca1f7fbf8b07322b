#include "sim/run/workloads/error_judge.h"

#include <algorithm>

#include "sim/check/availability.h"
#include "sim/run/scenario/named_networks.h"

namespace dogfs::sim {
namespace {

// An election, a client's timeout on an unresponsive server, and the expiry of a lease.
constexpr Duration kFaultAftermath = kAnsweredWithin;
// Until its chunk servers have joined, a new cluster is too small for its storage policy.
constexpr Duration kServersJoinWithin = 5s;
constexpr int kCalmAttemptsMax = 5;

// Operators and hold-ups interrupt the service until the faults end.
bool has_interrupting_operators(const Scenario& scenario) {
  return scenario.cluster.buggify || scenario.cluster.groups.count > 1 ||
         scenario.operator_every + scenario.drain_every + scenario.tree_snapshot_every > 0s;
}

// Slow machines, short timeouts, skipped time, and changes of keys or servers outlast the faults.
bool is_never_calm(const Scenario& scenario) {
  const ClusterShape& shape = scenario.cluster;
  const auto is_open_loop = [](const Workload& load) { return load.rate > 0; };
  const bool is_far = shape.network && *shape.network != *parse_network("data-centre");
  return shape.processor_slowdown > 0 || std::ranges::any_of(scenario.workload, is_open_loop) ||
         is_far || shape.operation_limit < 100 * (shape.latency_max + shape.site_latency) ||
         shape.successors > 0 || shape.security == Security::kMoved ||
         scenario.guarding.change_every > 0s || scenario.aging.files > 0;
}

bool can_destroy_bytes(FaultKind kind) {
  using enum FaultKind;
  return kind == kBitRot || kind == kSectorErrors || kind == kLostDisk || kind == kDeadDisk ||
         kind == kMisdirectedWrite || kind == kDiskErrors || kind == kFailedSync;
}

// No fault fills a quota, or breaks another precondition than the number of chunk servers.
bool can_come_from_fault(const Error& error) {
  return error.is(Code::kPrecondition) ? error.message.contains("is too small")
                                       : !error.is(ErrorReason::kQuota);
}

}  // namespace

Instant calm_from(const Scenario& scenario) {
  if (!scenario.lasting.empty() || !scenario.expect.durable) return kNever;
  if (scenario.reading.encrypted)  // the master key's files are spoiled while the readers work
    return Instant(std::max(scenario.faults_until, scenario.reading.until) + kFaultAftermath);
  // Replacing metadata servers counts as a fault: its election delays the expiry of mounts' leases.
  const bool undisturbed =
      scenario.faults.empty() && scenario.step_clients == 0 && scenario.cluster.successors == 0;
  return undisturbed ? Instant() : Instant(scenario.faults_until + kFaultAftermath);
}

ErrorJudge::ErrorJudge(const Scenario& scenario, const RunClock& clock, Violations& violations)
    : scenario_(scenario), clock_(clock), violations_(violations) {
  const ClusterShape& shape = scenario.cluster;
  const Instant formed((shape.newcomers > 0 ? shape.newcomers_at : 0s) + kServersJoinWithin);
  causes_ = {{kOutageCodes, formed}, {Code::kPrecondition, formed}};
  if (has_interrupting_operators(scenario))
    causes_.push_back({kOutageCodes, Instant(scenario.faults_until + kFaultAftermath)});
  // The operator of the master key spoils its files for as long as the readers work.
  if (scenario.reading.encrypted)
    causes_.push_back({kOutageCodes, Instant(scenario.reading.until + kFaultAftermath)});
  if (is_never_calm(scenario) || !scenario.expect.durable) allow(kOutageCodes);
  if (!scenario.expect.durable) allow({Code::kCorrupt, Code::kNotFound});
  if (shape.session_silence < ClusterShape().session_silence) allow(Code::kUnknown);
  if (shape.version || shape.older_build || shape.groups.upgrade_at) allow(Code::kUnsupported);
  if (scenario.aging.full_in > 0 || shape.uneven_disks) allow(Code::kNoSpace);
}

void ErrorJudge::allow(ExpectedCodes codes) { causes_.push_back({codes}); }

std::function<void()> ErrorJudge::note_fault(FaultKind kind) {
  const Instant healed(scenario_.faults_until);
  Cause cause{kOutageCodes, now() < healed ? healed + kFaultAftermath : kNever};
  if (kind == FaultKind::kDiskFull) cause.codes.add(Code::kNoSpace);
  if (can_destroy_bytes(kind) && !scenario_.within_budget) cause.codes.add(Code::kCorrupt);
  // A chunk server that is kept from joining, or that lost its disk, does not count.
  if (now() < causes_.front().until || kind == FaultKind::kLostDisk)
    cause.codes.add(Code::kPrecondition);
  causes_.push_back(cause);
  // Damage outlasts its fault, and an old build stays away until the faults end.
  if (can_destroy_bytes(kind) || changes_build(kind)) return [] {};
  return [this, index = causes_.size() - 1] { causes_[index].until = now() + kFaultAftermath; };
}

std::function<void()> ErrorJudge::note_full_server() {
  causes_.push_back({Code::kNoSpace, kNever});
  return [this, index = causes_.size() - 1] { causes_[index].until = now(); };
}

bool ErrorJudge::judge(std::string_view step, Instant began, const Error& error,
                       ExpectedCodes expected) {
  if (expected.has(error.code)) return true;
  const auto explains = [&](const Cause& cause) {
    return began < cause.until && cause.codes.has(error.code);
  };
  if (can_come_from_fault(error) && std::ranges::any_of(causes_, explains)) {
    ++explained_;
    return true;
  }
  violations_.add(Oracle::kErrors, "nothing explains the code {} for {}, begun at {} ms: {}",
                  error.code, step, to_ms(began.time_since_epoch()), error.message);
  return false;
}

void ErrorJudge::judge_outage(std::string_view step, Instant began, const Error& error) {
  if (error.is(ErrorReason::kChangedMeanwhile) || error.is(ErrorReason::kQuota)) return;
  if (kOutageCodes.has(error.code) || error.is(Code::kNoSpace)) judge(step, began, error);
}

Task<> ErrorJudge::insist(Env& env, const char* step, std::function<Task<Result<void>>()> attempt) {
  for (int calm_failures = 0;; co_await env.sleep(1s)) {
    const Instant began = now();
    const auto done = co_await attempt();
    if (done || !judge(step, began, done.error())) co_return;
    if (began >= std::max(calm_from(scenario_), Instant(scenario_.until)) &&
        ++calm_failures == kCalmAttemptsMax)
      co_return violations_.add(Oracle::kErrors, "the healed cluster keeps failing {}: {}", step,
                                done.error());
  }
}

}  // namespace dogfs::sim
