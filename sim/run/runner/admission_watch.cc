#include "sim/run/runner/admission_watch.h"

#include <string>
#include <utility>
#include <vector>

#include <fmt/ranges.h>

#include "sim/run/cluster/cluster.h"
#include "sim/run/faults/injector.h"
#include "sim/run/workloads/operators/admission_probe.h"
#include "sim/world/disk_image.h"
#include "sim/world/world.h"

namespace dogfs::sim {
namespace {

// A step waits so long for others to share its probe. Steps of a kind that the run has had before
// wait longer, since a probe costs as much as seconds of the run.
constexpr Duration kFirstStepWaits = 2s;
constexpr Duration kRepeatedStepWaits = 30s;

}  // namespace

AdmissionWatch::AdmissionWatch(Cluster& cluster, const RaftWatch& watch, const RunOptions& options,
                               Violations& violations, std::function<void()> heal)
    : cluster_(cluster),
      world_(cluster.world()),
      watch_(watch),
      options_(options),
      violations_(violations),
      heal_(std::move(heal)) {}

void AdmissionWatch::follow(Injector& injector) {
  cluster_.on_step([this](OperatorStep step) { note(step); });
  injector.on_fault([this](const Fault& fault, const Host*, bool) {
    if (fault.kind == FaultKind::kNewAddress) note(OperatorStep::kMove);
    if (fault.kind == FaultKind::kLostDisk) note(OperatorStep::kNewDisk);
    if (changes_build(fault.kind)) note(OperatorStep::kBuild);
    return [] {};
  });
}

void AdmissionWatch::note(OperatorStep step) {
  if (!waiting_.insert(step).second) return;
  const Duration wait = seen_.insert(step).second ? kFirstStepWaits : kRepeatedStepWaits;
  world_.look_at(world_.now() + wait, [this, probes = tally_["admission_probes"]] {
    if (probes == tally_["admission_probes"]) probe();
  });
}

void AdmissionWatch::probe_after(OperatorStep step) {
  waiting_.insert(step);
  probe();
}

void AdmissionWatch::probe() {
  if (waiting_.empty() || !options_.branch || !violations_.empty()) return;
  const RunResult result = options_.branch([this] { return probe_in_branch(false); });
  if (!result.ok() && options_.trace) options_.branch([this] { return probe_in_branch(true); });
  std::vector<std::string_view> steps;
  for (const OperatorStep step : std::exchange(waiting_, {})) {
    steps.push_back(operator_step_name(step));
    ++tally_[fmt::format("admission_after.{}", operator_step_name(step))];
  }
  ++tally_["admission_probes"];
  for (const auto& [name, count] : result.tally) tally_[name] += count;
  for (const Violation& violation : result.violations)
    violations_.add({.oracle = violation.oracle, .limit = violation.limit},
                    "in a probe after an operator's step ({}), {}", fmt::join(steps, ", "),
                    violation.text);
}

RunResult AdmissionWatch::probe_in_branch(bool traced) {
  if (!traced) world_.trace().set_sink(LogLevel::kError, {});
  world_.trace().act("operator", "begins a probe of admission, in a branch of the run");
  const uint64_t events = world_.events();
  const bool wipes = waiting_.contains(OperatorStep::kMove);
  heal_();
  for (const auto& host : world_.hosts()) {
    host->disk_image().remove_foreign_bytes();
    // The security operator hands out the tokens.
    if (cluster_.keyring().servers().contains(host->name()))
      host->disk_image().set_capacity(HostOptions().disk_bytes);
    else if (host->up() && host->name() != "security-operator")
      host->process()->pause();
  }
  cluster_.on_step([](OperatorStep) {});
  world_.forget_looks();
  const AdmissionEvidence evidence = probe_admission(cluster_, watch_, wipes);
  world_.trace().act("operator", "ends the probe; the run goes on from where the probe began");
  Violations violations;
  check_admissions(evidence, violations);
  RunResult result;
  result.violations = violations.kept();
  result.tally["admission_events"] = world_.events() - events;
  result.tally["admission_wipes"] = evidence.wiped_server ? 1 : 0;
  return result;
}

void AdmissionWatch::count(Tally& tally) const {
  for (const auto& [name, count] : tally_) tally[name] += count;
}

}  // namespace dogfs::sim
