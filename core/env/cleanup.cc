#include "core/env/cleanup.h"

#include <exception>

#include "core/env/nursery.h"

namespace dogfs {

// The clean-up is a task of its own, which the caller's cancellation does not reach. The caller
// waits for it as nursery() waits for its children.
Task<> with_cleanup(Env& env, std::move_only_function<Task<>()> body,
                    std::move_only_function<Task<>()> cleanup) {
  namespace this_coro = asio::this_coro;
  std::exception_ptr thrown;
  try {
    co_await body();
  } catch (...) {
    thrown = std::current_exception();
  }
  const bool throws = co_await this_coro::throw_if_cancelled();
  co_await this_coro::throw_if_cancelled(false);
  Nursery cleaning(env);
  cleaning.spawn(cleanup());
  while (cleaning.size() > 0) {
    try {
      co_await cleaning.join();
    } catch (const boost::system::system_error&) {
      continue;
    }
  }
  co_await this_coro::throw_if_cancelled(throws);
  if (thrown) std::rethrow_exception(thrown);
  if ((co_await this_coro::cancellation_state).cancelled() != asio::cancellation_type::none)
    throw boost::system::system_error(asio::error::operation_aborted);
}

}  // namespace dogfs
