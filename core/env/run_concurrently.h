#pragma once
// run_concurrently: runs many tasks of one kind with bounded concurrency. ByteBudget: limits
// concurrent tasks by the memory that they need.

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "core/env/event.h"
#include "core/env/nursery.h"

namespace dogfs {

template <class Perform>
Task<> run_worker_loop(size_t& next, size_t count, Perform& perform) {
  while (next < count) co_await perform(next++);
}

template <class Perform>
Task<> spawn_workers(Nursery& children, size_t at_once, size_t& next, size_t count,
                     Perform& perform) {
  for (size_t i = 0; i < std::min(at_once, count); ++i)
    children.spawn(run_worker_loop(next, count, perform));
  co_await children.join();
}

// co_awaits perform(i), a Task<>, for each i below `count`, begun in that order.
template <class Perform>
Task<> run_concurrently(Env& env, size_t at_once, size_t count, Perform perform) {
  size_t next = 0;  // declared here, because the workers outlive spawn_workers() on cancellation
  co_await nursery(env, [&](Nursery& children) {
    return spawn_workers(children, at_once, next, count, perform);
  });
}

class ByteBudget {
 public:
  ByteBudget(Env& env, uint64_t bytes) : bytes_(bytes), changed_(env) {}

  // Waits until `bytes` are free. A request above the whole budget waits until nothing is taken.
  Task<> take(uint64_t bytes) {
    while (taken_ > 0 && taken_ + bytes > bytes_) co_await changed_.wait();
    taken_ += bytes;
  }
  void give_back(uint64_t bytes) {
    taken_ -= bytes;
    changed_.notify();
  }

 private:
  const uint64_t bytes_;
  uint64_t taken_ = 0;
  Event changed_;
};

}  // namespace dogfs
