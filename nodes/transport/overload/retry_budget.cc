#include "nodes/transport/overload/retry_budget.h"

#include <algorithm>

#include "core/rpc/overload.h"

namespace dogfs::nodes {
namespace {

// The limit on requests in flight ends this long after the last refusal, so hung requests block
// none.
constexpr Duration kWindowLasts = 5s;
// The least time for an attempt: the wait in the server's queue, and as much for the work.
constexpr Duration kAttemptNeeds = 2 * rpc::kQueueTimeMax;
// So many refusals give the longest backoff.
constexpr int kManyRefusals = 8;

}  // namespace

bool RetryBudget::has_capacity() const {
  return under_way_ < window_ || env_.now() >= limited_until_;
}

void RetryBudget::admit_waiting() {
  for (; !line_.empty() && has_capacity(); line_.pop_front()) {
    Request& next = *line_.front();
    ++under_way_;
    next.placed_ = true;
    next.sent_ = env_.now();
    next.in_line_.reset();
    next.turn_.set();
  }
}

RetryBudget::Request::Request(RetryBudget& budget, Instant deadline)
    : budget_(budget),
      last_attempt_(deadline - kAttemptNeeds),
      sent_(budget.env_.now()),
      placed_(budget.line_.empty() && budget.has_capacity()),
      turn_(budget.env_) {
  if (placed_)
    ++budget_.under_way_;
  else
    in_line_ = budget_.line_.insert(budget_.line_.end(), this);
}

RetryBudget::Request::~Request() {
  if (in_line_) budget_.line_.erase(*in_line_);
  if (placed_) --budget_.under_way_;
  budget_.admit_waiting();
}

Task<bool> RetryBudget::Request::wait() {
  budget_.admit_waiting();
  while (!placed_ && budget_.env_.now() < last_attempt_) {
    co_await turn_.wait_until(std::min(last_attempt_, budget_.limited_until_));
    budget_.admit_waiting();
  }
  co_return placed_;
}

void RetryBudget::Request::answered() {
  budget_.saved_answers_ = std::min(budget_.saved_answers_ + 1, kSavedAnswersMax);
  if (budget_.line_.empty() || ++budget_.answers_ < budget_.window_) return;
  budget_.answers_ = 0;
  ++budget_.window_;
}

Task<bool> RetryBudget::Request::back_off() {
  Env& env = budget_.env_;
  // Requests that were sent together are refused together, and halve the window once.
  if (sent_ > budget_.halved_) {
    const bool limited = env.now() < budget_.limited_until_;
    const size_t before =
        limited ? std::min(budget_.window_, budget_.under_way_) : budget_.under_way_;
    budget_.window_ = std::max<size_t>(before / 2, 1);
    budget_.answers_ = 0;
    budget_.halved_ = env.now();
  }
  budget_.limited_until_ = env.now() + kWindowLasts;
  const bool in_budget = budget_.saved_answers_ >= kAnswersPerRetry;
  if (in_budget) budget_.saved_answers_ -= kAnswersPerRetry;
  ++refusals_;
  if (env.now() >= last_attempt_) co_return false;
  const Duration pause = rpc::overload_backoff(env.random(), in_budget ? refusals_ : kManyRefusals);
  co_await env.sleep_until(std::min(env.now() + pause, last_attempt_));
  sent_ = env.now();
  co_return true;
}

}  // namespace dogfs::nodes
