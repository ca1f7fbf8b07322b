#pragma once
// ErrorJudge: decides for all workloads whether an error has a cause. An error passes if its step
// expects that code, or if a fault or a setting of the run explains that code at that time
// (README.md). Any other error is a violation. Causes no event and uses no random number.
// Owned by the run, outlives the processes; one thread.

#include <concepts>
#include <cstdint>
#include <functional>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/error.h"
#include "core/env/env.h"
#include "core/env/task.h"
#include "sim/check/violation.h"
#include "sim/run/scenario/scenario.h"
#include "sim/world/run_clock.h"

namespace dogfs::sim {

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
  // The arguments outlive this object.
  ErrorJudge(const Scenario& scenario, const RunClock& clock, Violations& violations);

  // Records that a fault begins now. Call the result when the fault ends.
  std::function<void()> note_fault(FaultKind kind);
  // The same for a chunk server that joins without free space.
  std::function<void()> note_full_server();
  // From now on these codes always have a cause.
  void allow(ExpectedCodes codes);

  // Judges the error of a step that ends now. Returns false for a violation.
  bool judge(std::string_view step, Instant began, const Error& error, ExpectedCodes expected = {});
  // For a client whose model judges all definite answers: judges only outages and lack of space.
  void judge_outage(std::string_view step, Instant began, const Error& error);

  // Awaits `task`, judges its error, and returns its result.
  template <class Value>
  Task<Result<Value>> watch(const char* step, Task<Result<Value>> task,
                            ExpectedCodes expected = {}) {
    const Instant began = clock_.now();
    Result<Value> result = co_await std::move(task);
    if (!result) judge(step, began, result.error(), expected);
    co_return result;
  }
  // Repeats a step until it succeeds, or until its error is a violation. A healed cluster gets few
  // attempts.
  Task<> insist(Env& env, const char* step, std::function<Task<Result<void>>()> attempt);

  Instant now() const { return clock_.now(); }
  // The errors that a fault or a setting has explained.
  uint64_t explained() const { return explained_; }

 private:
  // Explains these codes for each step that begins before `until`.
  struct Cause {
    ExpectedCodes codes;
    Instant until = kNever;
  };

  const Scenario& scenario_;
  const RunClock& clock_;
  Violations& violations_;
  std::vector<Cause> causes_;
  uint64_t explained_ = 0;
};

// ErrorJudge::watch() for an actor that also works outside a run, where `errors` is null.
template <class Value>
Task<Result<Value>> judged_by(ErrorJudge* errors, const char* step, Task<Result<Value>> task,
                              ExpectedCodes expected = {}) {
  return errors == nullptr ? std::move(task) : errors->watch(step, std::move(task), expected);
}

}  // namespace dogfs::sim
