#include "core/env/event.h"

namespace dogfs {
namespace {
constexpr size_t kReleased = 1;  // as against 0, with which a timer fires
}  // namespace

void Event::set() {
  set_ = true;
  notify();
}

void Event::notify() {
  if (first_ == OperationRef()) return;
  Operations& operations = env_.operations();
  operations.complete(std::exchange(first_, {}), {}, kReleased);
  for (const OperationRef op : further_) operations.complete(op, {}, kReleased);
  further_.clear();
}

void Event::add(OperationRef op) {
  const Operations& operations = env_.operations();
  if (further_.empty() && !operations.pending(first_)) {
    first_ = op;
    return;
  }
  // Waiters that timed out leave stale references; they go before the list would grow.
  if (further_.size() == further_.capacity())
    std::erase_if(further_, [&](OperationRef old) { return !operations.pending(old); });
  further_.push_back(op);
}

Task<> Event::wait() {
  if (set_) co_return;
  co_await suspend(env_.operations(), [this](OperationRef op) { add(op); });
}

Task<bool> Event::wait_until(Instant when) {
  if (set_) co_return true;
  const size_t released = co_await suspend(env_.operations(), [this, when](OperationRef op) {
    add(op);
    env_.clock().complete_at(when, op);
  });
  co_return released == kReleased;
}

}  // namespace dogfs
