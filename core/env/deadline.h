#pragma once
// Limits on waiting: within() bounds any task; Deadline bounds what is done with one stream. Both
// belong to the code that waits, and nothing that they started outlives them.

#include <memory>
#include <optional>

#include "core/base/error.h"
#include "core/env/alarm.h"
#include "core/env/cancel_scope.h"
#include "core/env/event.h"
#include "core/env/network.h"
#include "core/env/nursery.h"

namespace dogfs {

// Closes the stream when the time is over, so that whatever waits on it ends with an error. Made
// after the stream and destroyed before it. Cheap: no task, one timer.
class Deadline {
 public:
  Deadline(Env& env, Stream& stream, Duration limit);
  ~Deadline();
  Deadline(const Deadline&) = delete;
  Deadline& operator=(const Deadline&) = delete;

  bool expired() const { return expired_; }

 private:
  Env& env_;
  OperationRef timer_;
  bool expired_ = false;
};

namespace within_detail {

template <class T>
Task<> keep_result(Task<T> task, std::optional<T>& result) {
  result.emplace(co_await std::move(task));
}

}  // namespace within_detail

// The task's result, or kDeadline when it did not end in time; it was then cancelled and has ended.
// A result that was there when the time ended is never dropped. A task that throws
// operation_aborted of itself, as reading from a closed stream does, passes that on at once. It
// costs one timer, and spawns nothing.
template <class T>
Task<Result<T>> within(Env& env, Duration limit, Task<Result<T>> task) {
  CancelScope scope(env);
  const Alarm late(env, env.now() + limit, [&scope] { scope.cancel(); });
  std::optional<Result<T>> result;
  co_await scope.run(within_detail::keep_result(std::move(task), result));
  if (result) co_return std::move(*result);
  co_return fail(Code::kDeadline, "not done within {} ms", to_ms(limit));
}

}  // namespace dogfs
