#pragma once
// Handles a shortage of descriptors or memory (kUnavailable from the disk, see disk.h). Most
// requests that hit a shortage are refused, and their callers retry. insist() is for a step that
// cannot be refused, because earlier steps have already taken effect.

#include "core/base/error.h"
#include "core/env/env.h"

namespace dogfs {

inline constexpr Duration kShortagePause = std::chrono::milliseconds(50);

// Retries act() for as long as it fails with kUnavailable, and returns its result.
template <class Act>
std::invoke_result_t<Act> insist(Env& env, Act act) {
  for (;;) {
    auto result = co_await act();
    if (result || !result.error().is(Code::kUnavailable)) co_return result;
    co_await env.sleep(kShortagePause);
  }
}

// Whether an operation was refused for lack of space, descriptors or memory: the disk works, and a
// later retry may succeed.
inline bool is_shortage(const Error& error) {
  return error.is(Code::kNoSpace) || error.is(Code::kUnavailable);
}

}  // namespace dogfs
