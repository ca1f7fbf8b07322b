#include "sim/run/scenario/steps.h"

#include <fmt/format.h>

#include "sim/run/scenario/fault_words.h"
#include "sim/run/scenario/format/fields.h"

namespace dogfs::sim {

std::string describe(const ScenarioStep& step) {
  std::string text(step_key(step.kind));
  if (step.kind == StepKind::kFault) {
    const FaultWord* word = word_for_fault(step.fault);
    text = word != nullptr ? word->word : fault_label(step.fault.kind);
  }
  for (const std::string* part : {&step.fault.victim, &step.target, &step.to, &step.nodes})
    if (!part->empty()) text += ' ' + *part;
  if (!step.snapshot.empty()) text += " @" + step.snapshot;
  if (step.fault.point) text += " when " + describe(*step.fault.point);
  return text;
}

std::string describe(const StepResult& result) {
  if (result.ended == kNever) return "no answer";
  if (result.error)
    return fmt::format("{}: {}", code_name(result.error->code), result.error->message);
  return result.answer.empty() ? "ok" : "ok: " + result.answer;
}

std::string unmet_expectation(const ScenarioStep& step, const StepResult& result) {
  const bool names_bytes = step.bytes && step.kind != StepKind::kPut;
  const std::string expected = step.expect.empty() && names_bytes ? "ok" : step.expect;
  std::string_view outcome = result.error ? code_name(result.error->code) : "ok";
  if (result.ended == kNever) outcome = "no answer";
  if (!expected.empty() && (expected == "fails" ? outcome == "ok" : outcome != expected))
    return fmt::format("expected {}, found {}{}", expected, outcome,
                       result.error ? "; " + result.error->message : "");
  if (result.wrong_bytes) return "expected other bytes; found " + result.answer;
  if (!step.within || result.ended - result.began <= *step.within) return "";
  return fmt::format("expected an answer within {}; {}", duration_text(*step.within),
                     result.ended == kNever
                         ? "none came"
                         : fmt::format("it took {} ms", to_ms(result.ended - result.began)));
}

std::vector<std::string> step_client_hosts(const Scenario& scenario) {
  uint32_t number = 0;
  for (const Workload& load : scenario.workload) number += load.clients;
  std::vector<std::string> hosts(scenario.step_clients);
  for (std::string& host : hosts) host = fmt::format("client-{}", ++number);
  return hosts;
}

std::vector<Fault> timed_faults(const Scenario& scenario) {
  std::vector<Fault> faults = scenario.faults;
  for (const ScenarioStep& step : scenario.steps)
    if (step.kind == StepKind::kFault) faults.push_back(step.fault);
  return faults;
}

uint32_t planned_groups(const Scenario& scenario) {
  uint32_t groups = scenario.cluster.groups.count;
  for (const ScenarioStep& step : scenario.steps)
    groups += step.kind == StepKind::kAdmin && step.target == "split" ? 1 : 0;
  return groups;
}

}  // namespace dogfs::sim
