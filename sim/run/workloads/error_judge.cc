#include "sim/run/workloads/error_judge.h"

#include <algorithm>

#include "sim/check/availability.h"
#include "sim/run/cluster/usability_watch.h"

namespace dogfs::sim {
namespace {

// An election, a client's timeout on an unresponsive server, and the expiry of a lease.
constexpr Duration kFaultAftermath = kAnsweredWithin;
// Until its chunk servers have joined, a new cluster is too small for its storage policy.
constexpr Duration kServersJoinWithin = 5s;
constexpr int kCalmAttemptsMax = 5;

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

ErrorJudge::ErrorJudge(const Scenario& scenario, const RunClock& clock, Violations& violations,
                       UsabilityWatch* usability)
    : scenario_(scenario), clock_(clock), violations_(violations), usability_(usability) {
  const ClusterShape& shape = scenario.cluster;
  const Instant formed((shape.newcomers > 0 ? shape.newcomers_at : 0s) + kServersJoinWithin);
  causes_ = {{Code::kPrecondition, formed}};
  if (!scenario.expect.durable) causes_.push_back({{Code::kCorrupt, Code::kNotFound}});
}

std::function<void()> ErrorJudge::note_fault(FaultKind kind) {
  if (usability_ != nullptr) usability_->look();
  const Instant healed(scenario_.faults_until);
  Cause cause{{}, now() < healed ? healed + kFaultAftermath : kNever};
  if (can_destroy_bytes(kind) && !scenario_.within_budget) cause.codes.add(Code::kCorrupt);
  // A chunk server that is kept from joining, or that lost its disk, does not count.
  if (now() < causes_.front().until || kind == FaultKind::kLostDisk)
    cause.codes.add(Code::kPrecondition);
  causes_.push_back(cause);
  faults_.emplace_back(now(), kNever);
  return [this, kind, cause = causes_.size() - 1, fault = faults_.size() - 1] {
    if (usability_ != nullptr) usability_->look();
    faults_[fault].second = now();
    // Damage outlasts its fault.
    if (!can_destroy_bytes(kind)) causes_[cause].until = now() + kFaultAftermath;
  };
}

std::function<void()> ErrorJudge::note_full_server() {
  causes_.push_back({Code::kNoSpace, kNever});
  return [this, index = causes_.size() - 1] { causes_[index].until = now(); };
}

bool ErrorJudge::is_outage_explained(Instant began, Needs needs) {
  PromiseRule rule(usability_->look());
  const Promise& promise = rule.promise(usability_->running_machine(), needs, began, now());
  return !promise.broken_need.empty() || promise.needs_repeats ||
         (needs.reads && !usability_->can_read_all_without(promise.lost_servers));
}

bool ErrorJudge::is_explained(Instant began, const Error& error, Needs needs) {
  if (!can_come_from_fault(error)) return false;
  const auto explains = [&](const Cause& cause) {
    return began < cause.until && cause.codes.has(error.code);
  };
  if (std::ranges::any_of(causes_, explains)) return true;
  // Only an append block's log tells which records it has. A run with a short deletion grace may
  // delete that log while a writer still repeats a record.
  if (error.message.contains("it was sent too long ago to find out") &&
      now() - began > scenario_.cluster.deletion_grace)
    return true;
  // The leader has answered, so only the silence of another server needs a cause.
  if (error.is(ErrorReason::kRefusedAfterDoubt)) needs = kEveryMetadataServer;
  if (kOutageCodes.has(error.code))
    return usability_ == nullptr || is_outage_explained(began, needs);
  if (!error.is(Code::kNoSpace) && !error.is(Code::kUnsupported)) return false;
  if (usability_ == nullptr) {
    const ClusterShape& shape = scenario_.cluster;
    return error.is(Code::kNoSpace) || shape.version || shape.older_build ||
           shape.groups.upgrade_at;
  }
  const Conditions worst = PromiseRule(usability_->look()).conditions(began, now());
  if (error.is(Code::kUnsupported)) return worst.has_old_version;
  return std::ranges::any_of(worst.machines,
                             [](Hindrances all) { return all.any_of({Hindrance::kNoRoom}); });
}

bool ErrorJudge::judge(std::string_view step, Instant began, const Error& error,
                       ExpectedCodes expected, Needs needs) {
  if (expected.has(error.code)) return true;
  if (is_explained(began, error, needs)) {
    ++explained_;
    return true;
  }
  violations_.add(Oracle::kErrors, "nothing explains the code {} for {}, begun at {} ms: {}",
                  error.code, step, to_ms(began.time_since_epoch()), error.message);
  return false;
}

void ErrorJudge::judge_outage(std::string_view step, Instant began, const Error& error,
                              Needs needs) {
  if (error.is(ErrorReason::kChangedMeanwhile) || error.is(ErrorReason::kQuota)) return;
  if (kOutageCodes.has(error.code) || error.is(Code::kNoSpace))
    judge(step, began, error, {}, needs);
}

void ErrorJudge::judge_durations(const std::vector<Sample>& operations,
                                 const std::vector<CopyPass>& copies) {
  if (usability_ != nullptr)
    promised_ =
        check_promised_operations(usability_->look(), operations, faults_, violations_, copies);
}

void ErrorJudge::count(Tally& tally) const {
  tally["errors_explained"] = explained_;
  for (const auto& [figure, count] : promised_) tally[figure] = count;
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
