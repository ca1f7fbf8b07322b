#pragma once
// await_both: awaits two independent tasks concurrently, so that two requests cost one round trip.
// It returns when both have ended. Cancelling the caller cancels both. with_background: the same
// for a task that must run only as long as the other.

#include <optional>
#include <utility>

#include "core/env/deadline.h"
#include "core/env/nursery.h"

namespace dogfs {

template <class First, class Second>
Task<std::pair<First, Second>> await_both(Env& env, Task<First> first, Task<Second> second) {
  std::optional<First> of_first;
  std::optional<Second> of_second;
  co_await nursery(env, [&](Nursery& children) {
    children.spawn(within_detail::keep_result(std::move(first), of_first));
    children.spawn(within_detail::keep_result(std::move(second), of_second));
    return children.join();
  });
  // A child task that throws operation_aborted on its own ends without a result.
  if (!of_first || !of_second) throw boost::system::system_error(asio::error::operation_aborted);
  co_return std::pair(*std::move(of_first), *std::move(of_second));
}

// Awaits only `work`. `background`, such as a client's run(), is cancelled when `work` has ended.
template <class T>
Task<T> with_background(Env& env, Task<> background, Task<T> work) {
  std::optional<T> result;
  co_await nursery(env, [&](Nursery& children) {
    children.spawn(std::move(background));
    return within_detail::keep_result(std::move(work), result);
  });
  co_return *std::move(result);
}

}  // namespace dogfs
