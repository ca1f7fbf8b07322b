#include "core/rpc/overload.h"

#include <algorithm>
#include <string>
#include <string_view>

#include "core/base/backoff.h"

namespace dogfs::rpc {
namespace {

// Callers of other releases look for this text: it never changes.
constexpr std::string_view kOverloaded = "the server is overloaded; try again later";
constexpr Backoff kOverloadBackoff(50ms, 1s);

}  // namespace

Error overload_refusal() {
  return {Code::kUnavailable, std::string(kOverloaded), dogfs::ErrorReason::kOverloaded};
}

bool is_overload(const Error& error) {
  return error.is(Code::kUnavailable) && error.is(dogfs::ErrorReason::kOverloaded);
}

Duration overload_backoff(Random& random, int refusals) {
  return with_jitter(kOverloadBackoff.after(std::max(refusals, 1) - 1), random);
}

}  // namespace dogfs::rpc
