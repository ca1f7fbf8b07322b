#include "core/base/outcome.h"

#include <utility>

namespace dogfs {
namespace {

// The switches have no default, so a new code or reason does not compile without its row.
ErrorOutcome outcome_by_code(Code code) {
  switch (code) {
    case Code::kUnavailable:
    case Code::kNotLeader:
    case Code::kDeadline: return {Applied::kNo, Remedy::kRepeat};
    case Code::kUnknown: return {Applied::kMaybe, Remedy::kRepeat};
    case Code::kInvalid:
    case Code::kNotFound:
    case Code::kExists:
    case Code::kPrecondition:
    case Code::kDenied:
    case Code::kCorrupt:
    case Code::kNoSpace:
    case Code::kIo:
    case Code::kClosed:
    case Code::kTooLarge:
    case Code::kUnsupported: return {Applied::kNo, Remedy::kGiveUp};
  }
  return {Applied::kMaybe, Remedy::kGiveUp};
}

Remedy remedy_of_transient(ErrorReason reason) {
  switch (reason) {
    case ErrorReason::kNone:
    case ErrorReason::kOverloaded:
    case ErrorReason::kGroupLost:
    case ErrorReason::kNoGroupLeader:
    case ErrorReason::kOutdatedClearance:
    case ErrorReason::kRefusedAfterDoubt:
    case ErrorReason::kRightsPending: return Remedy::kRepeat;
    case ErrorReason::kStaleDecision:
    case ErrorReason::kEarlierSession:
    case ErrorReason::kOtherHistory:
    case ErrorReason::kChangedMeanwhile:
    // These refusals have a transient code only if they have overtaken a running operation.
    case ErrorReason::kNotDirectory:
    case ErrorReason::kIsDirectory:
    case ErrorReason::kNotEmpty:
    case ErrorReason::kPathTooLong:
    case ErrorReason::kQuota:
    case ErrorReason::kNeedsEncryption:
    case ErrorReason::kWeakerBlocks:
    case ErrorReason::kNoSnapshot: return Remedy::kBeginAnew;
  }
  return Remedy::kRepeat;  // the reason of a newer release: the code alone decides
}

// While a change may have been applied, only the same request can find that out.
Remedy remedy_in_doubt(const Error& error, RequestKind kind) {
  if (kind == RequestKind::kUnguarded) return Remedy::kGiveUp;
  // A full server says nothing about the earlier attempts. With space it will.
  const bool can_settle = outcome_of(error).remedy == Remedy::kRepeat || error.is(Code::kNoSpace);
  return can_settle ? Remedy::kRepeat : Remedy::kGiveUp;
}

}  // namespace

ErrorOutcome outcome_of(Code code, ErrorReason reason) {
  ErrorOutcome outcome = outcome_by_code(code);
  if (outcome.remedy == Remedy::kRepeat) outcome.remedy = remedy_of_transient(reason);
  return outcome;
}

ErrorOutcome outcome_of(const Error& error) { return outcome_of(error.code, error.reason); }

NextStep next_step(Error error, RequestKind kind, Applied earlier) {
  const ErrorOutcome last = outcome_of(error);
  const bool in_doubt = last.applied == Applied::kMaybe || earlier == Applied::kMaybe;
  if (!in_doubt || kind == RequestKind::kHarmless) {
    if (error.is(Code::kUnknown)) error.code = Code::kUnavailable;
    return {last.remedy, Applied::kNo, std::move(error)};
  }
  const Remedy remedy = remedy_in_doubt(error, kind);
  // The reason of a refusal, such as a quota, would tell the caller that nothing was applied.
  if (last.applied == Applied::kNo && last.remedy != Remedy::kRepeat)
    error.reason = ErrorReason::kNone;
  error.code = Code::kUnknown;
  return {remedy, Applied::kMaybe, std::move(error)};
}

bool is_transient(const Error& error) {
  return next_step(error, RequestKind::kHarmless).remedy != Remedy::kGiveUp;
}

bool is_transient_refusal(const Error& error) {
  return next_step(error, RequestKind::kUnguarded).remedy != Remedy::kGiveUp;
}

bool may_be_applied(const Error& error) { return outcome_of(error).applied == Applied::kMaybe; }

Error without_doubt(Error error) {
  return next_step(std::move(error), RequestKind::kHarmless).report;
}

}  // namespace dogfs
