#pragma once
// What an error says about its request, and what the caller does next. The code and the reason
// that an error gets at its origin decide both, so nothing more is sent or stored. No other file
// keeps a list of the codes that are worth a retry (README.md, "Outcomes"). Pure.

#include <cstdint>

#include "core/base/error.h"

namespace dogfs {

// Whether a failed request has taken effect.
enum class Applied : uint8_t { kNo, kMaybe };

enum class Remedy : uint8_t {
  kRepeat,     // the same request may succeed later, or at another server
  kBeginAnew,  // the request rests on outdated state; the whole operation may succeed
  kGiveUp,     // a person or a program must change something first
};

struct ErrorOutcome {
  Applied applied;
  Remedy remedy;
};

ErrorOutcome outcome_of(Code code, ErrorReason reason = ErrorReason::kNone);
ErrorOutcome outcome_of(const Error& error);

// What happens if a request arrives twice.
enum class RequestKind : uint8_t {
  kHarmless,     // a read, or a step whose effect nobody sees, such as opening a session
  kAppliedOnce,  // a change that the server recognises when it is repeated
  kUnguarded,    // a change that would be applied again
};

struct NextStep {
  Remedy remedy;
  Applied applied;  // by any attempt so far; pass it as `earlier` after the next attempt
  Error report;     // for a caller that stops here, also at its time limit
};

// Decides what follows a failed attempt. `report` has Code::kUnknown exactly if `applied` is
// kMaybe: a later refusal never hides a doubt, and a harmless request leaves none. The caller
// owns the pauses and the time limit.
NextStep next_step(Error error, RequestKind kind, Applied earlier = Applied::kNo);

// Short forms of next_step() for a single attempt.

// Whether a request that is safe to repeat is worth another try, as it is or begun anew.
bool is_transient(const Error& error);
// The same for an unguarded change: the error is transient, and nothing was applied.
bool is_transient_refusal(const Error& error);
bool may_be_applied(const Error& error);
// The error to report for a harmless request.
Error without_doubt(Error error);

}  // namespace dogfs
