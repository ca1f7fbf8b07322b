#include "sim/run/workloads/steps/step_queue.h"

#include <fmt/ranges.h>

namespace dogfs::sim {

StepQueue::Inbox::Inbox(Env& env, StepQueue& owner, std::string name)
    : queue(owner), host(std::move(name)), changed(env) {
  queue.inboxes_[host] = this;
}

StepQueue::Inbox::~Inbox() { queue.inboxes_.erase(host); }

StepQueue::StepQueue(const Scenario& scenario, const RunClock& clock, Violations& violations)
    : scenario_(scenario),
      clock_(clock),
      violations_(violations),
      results_(scenario.steps.size()) {}

std::optional<Instant> StepQueue::due() const {
  if (waiting_ || next_ == results_.size()) return std::nullopt;
  return Instant(scenario_.steps[next_].at);
}

size_t StepQueue::take() {
  results_.at(next_).began = clock_.now();
  waiting_ = scenario_.steps[next_].kind == StepKind::kWait;
  return next_++;
}

void StepQueue::dispatch(size_t index, std::vector<std::string> nodes) {
  const ScenarioStep& step = scenario_.steps[index];
  StepResult& result = results_[index];
  result.nodes = std::move(nodes);
  result.client = step.client.empty() ? step_client_hosts(scenario_).front() : step.client;
  if (step.kind == StepKind::kAdmin || step.kind == StepKind::kWait) result.client = kAdministrator;
  const auto found = inboxes_.find(result.client);
  if (found == inboxes_.end()) {
    result.error = Error{Code::kUnavailable, result.client + " does not run"};
    return end(index, result);
  }
  Inbox& inbox = *found->second;
  inbox.steps.push_back(index);
  ++inbox.unanswered;
  inbox.changed.notify();
}

void StepQueue::end_fault(size_t index, std::vector<std::string> nodes) {
  const ScenarioStep& step = scenario_.steps[index];
  StepResult result = results_[index];
  result.answer = fmt::format("{}", fmt::join(nodes, ", "));
  if (nodes.empty() && step.kind == StepKind::kHeal)
    result.error = Error{Code::kNotFound, "no fault to end; a role may mean another node by now"};
  else if (nodes.empty() && !step.fault.victim.empty())
    result.error =
        Error{Code::kNotFound,
              step.fault.victim.starts_with("shard-")
                  ? "the file has no such shard, or the shard's server is down already; small "
                    "files are stored in the metadata"
                  : "no node has this role now, or the node is down or has this fault already"};
  result.nodes = std::move(nodes);
  end(index, std::move(result));
}

void StepQueue::end_missed_fault(size_t index) {
  StepResult result = results_[index];
  result.error = Error{Code::kDeadline, "the point has not come before the end of the faults"};
  end(index, std::move(result));
}

void StepQueue::end(size_t index, StepResult result) {
  result.ended = clock_.now();
  results_[index] = std::move(result);
  if (scenario_.steps[index].kind == StepKind::kWait) waiting_ = false;
  judge(index);
  if (ended_) ended_(index);
}

size_t StepQueue::unanswered() const {
  size_t count = 0;
  for (const auto& [host, inbox] : inboxes_) count += inbox->unanswered;
  return count;
}

void StepQueue::close() {
  closed_ = true;
  for (const auto& [host, inbox] : inboxes_) inbox->changed.notify();
}

void StepQueue::find_violations() {
  for (size_t i = 0; i < next_; ++i)
    if (results_[i].ended == kNever) judge(i);
}

void StepQueue::judge(size_t index) {
  const ScenarioStep& step = scenario_.steps[index];
  const std::string unmet = unmet_expectation(step, results_[index]);
  if (!unmet.empty())
    violations_.add(Oracle::kSteps, "{}: {}; see step {}", describe(step), unmet, index + 1);
}

std::string StepQueue::outcome_in_words(size_t index) const {
  return fmt::format("step {}, {}: {}", index + 1, describe(scenario_.steps[index]),
                     describe(results_[index]));
}

}  // namespace dogfs::sim
