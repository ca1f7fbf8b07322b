#include "core/env/cancel_scope.h"

#include <exception>
#include <utility>

#include <boost/asio/this_coro.hpp>

#include "core/env/nursery.h"

namespace dogfs {

// Asio keeps one state of cancellation for all frames of a task. So the scope cancels the whole
// task, and resets that state after the inner frames have unwound, unless the caller was cancelled
// too.
Task<> CancelScope::run(Task<> task) {
  namespace this_coro = asio::this_coro;
  if (cancelled_) co_return;
  TaskCancellation* const own = env_.operations().current_cancellation();
  if (own == nullptr || own->slot_of_waits != (co_await this_coro::cancellation_state).slot())
    co_return co_await run_in_child(std::move(task));
  running_ = own;
  std::exception_ptr thrown;
  bool aborted = false;
  try {
    co_await std::move(task);
  } catch (const boost::system::system_error& error) {
    thrown = std::current_exception();
    aborted = error.code() == asio::error::operation_aborted;
  } catch (...) {
    thrown = std::current_exception();
  }
  running_ = nullptr;
  if (cancelled_ && --own->causes == 0) {
    co_await this_coro::reset_cancellation_state();
    own->slot_of_waits = (co_await this_coro::cancellation_state).slot();
    if (aborted) co_return;
  }
  if (thrown) std::rethrow_exception(thrown);
}

// The fallback for a coroutine spawned directly with Asio, whose cancellation state is not ours.
Task<> CancelScope::run_in_child(Task<> task) {
  bool returned = false;
  co_await nursery(env_, [&](Nursery& children) {
    children.spawn(run_and_note(std::move(task), returned));
    return children.join();
  });
  if (!returned) throw boost::system::system_error(asio::error::operation_aborted);
}

Task<> CancelScope::run_and_note(Task<> task, bool& returned) {
  co_await run(std::move(task));
  returned = true;
}

void CancelScope::cancel() {
  if (!std::exchange(cancelled_, true) && running_ != nullptr) running_->add_cause();
}

}  // namespace dogfs
