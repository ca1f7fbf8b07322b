#pragma once
// ErrorJudge: decides for all workloads whether an error has a cause. An error passes if its step
// expects that code. An outage passes only if something that the step needs was not usable (promise
// P8); README.md has the causes of the other codes. Any other error is a violation. Causes no event
// and uses no random number. Owned by the run, outlives the processes; one thread.

#include <concepts>
#include <cstdint>
#include <functional>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/error.h"
#include "core/env/env.h"
#include "core/env/task.h"
#include "sim/check/floors.h"
#include "sim/check/promise/promise.h"
#include "sim/check/promise/promised_operations.h"
#include "sim/check/service/sample.h"
#include "sim/check/violation.h"
#include "sim/run/scenario/scenario.h"
#include "sim/world/run_clock.h"

namespace dogfs::sim {

class UsabilityWatch;

// The error codes that are right answers to a step.
class ExpectedCodes {
 public:
  template <std::same_as<Code>... Codes>
  constexpr ExpectedCodes(Codes... codes) : bits_((bit(codes) | ... | 0U)) {}
  constexpr void add(ExpectedCodes more) { bits_ |= more.bits_; }
  constexpr bool has(Code code) const { return (bits_ & bit(code)) != 0; }

 private:
  static constexpr uint32_t bit(Code code) { return 1U << std::to_underlying(code); }
  uint32_t bits_;
};
// The answers to a step on a path that may be missing, taken or of another kind.
inline constexpr ExpectedCodes kPathConflicts{Code::kNotFound, Code::kExists, Code::kPrecondition};
inline constexpr ExpectedCodes kOutageCodes{Code::kUnavailable, Code::kUnknown, Code::kDeadline};

// From this moment on no fault of the scenario explains an error. kNever if a fault lasts.
Instant calm_from(const Scenario& scenario);

class ErrorJudge {
 public:
  // The arguments outlive this object. Real servers have no `usability`: their machines may be
  // slow, full or old at any time.
  ErrorJudge(const Scenario& scenario, const RunClock& clock, Violations& violations,
             UsabilityWatch* usability);

  // Records that a fault begins now. Call the result when the fault ends. That excuses no outage.
  std::function<void()> note_fault(FaultKind kind);
  // The same for a chunk server that joins without free space.
  std::function<void()> note_full_server();

  // Judges the error of a step that the running process ends now. Returns false for a violation.
  bool judge(std::string_view step, Instant began, const Error& error, ExpectedCodes expected = {},
             Needs needs = {});
  // For a client whose model judges all definite answers: judges only outages and lack of space.
  void judge_outage(std::string_view step, Instant began, const Error& error, Needs needs);
  // At the end of the run: judges how long the operations took.
  void judge_durations(const std::vector<Sample>& operations, const std::vector<CopyPass>& copies);

  // Awaits `task`, judges its error, and returns its result.
  template <class Value>
  Task<Result<Value>> watch(const char* step, Task<Result<Value>> task, ExpectedCodes expected = {},
                            Needs needs = {}) {
    const Instant began = clock_.now();
    Result<Value> result = co_await std::move(task);
    if (!result) judge(step, began, result.error(), expected, needs);
    co_return result;
  }
  // Repeats a step until it succeeds, or until its error is a violation. A healed cluster gets few
  // attempts.
  Task<> insist(Env& env, const char* step, std::function<Task<Result<void>>()> attempt);

  Instant now() const { return clock_.now(); }
  // Adds how many errors had a cause, and how many operations promise P8 covered.
  void count(Tally& tally) const;

 private:
  // Explains these codes for each step that begins before `until`.
  struct Cause {
    ExpectedCodes codes;
    Instant until = kNever;
  };

  bool is_explained(Instant began, const Error& error, Needs needs);
  bool is_outage_explained(Instant began, Needs needs);

  const Scenario& scenario_;
  const RunClock& clock_;
  Violations& violations_;
  UsabilityWatch* const usability_;
  std::vector<Cause> causes_;
  std::vector<std::pair<Instant, Instant>> faults_;  // from when until when each lasted
  Tally promised_;
  uint64_t explained_ = 0;
};

// ErrorJudge::watch() for an actor that also works outside a run, where `errors` is null.
template <class Value>
Task<Result<Value>> judged_by(ErrorJudge* errors, const char* step, Task<Result<Value>> task,
                              ExpectedCodes expected = {}, Needs needs = {}) {
  return errors == nullptr ? std::move(task)
                           : errors->watch(step, std::move(task), expected, needs);
}

}  // namespace dogfs::sim
