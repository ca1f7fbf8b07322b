#pragma once
// For a change that the leader may refuse without a log entry. Such a refusal cannot say whether an
// earlier attempt was applied, so a reset connection turns it into an unknown outcome.

#include <type_traits>

#include "core/base/outcome.h"
#include "core/env/env.h"

namespace dogfs::nodes {

// Makes a request, and makes it once more if it ends in doubt before its time limit. Once the
// change is applied, the request must succeed or give kExists. So any other refusal settles the
// doubt.
template <class Request>
std::invoke_result_t<Request> settle_doubt(Env& env, Duration limit, Request request) {
  const Instant deadline = env.now() + limit;
  auto first = co_await request();
  if (first || !may_be_applied(first.error()) || env.now() >= deadline) co_return first;
  auto second = co_await request();
  if (second || (!is_transient(second.error()) && !second.error().is(Code::kExists)))
    co_return second;
  co_return first;
}

}  // namespace dogfs::nodes
