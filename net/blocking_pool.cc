#include "net/blocking_pool.h"

#include <condition_variable>
#include <deque>
#include <mutex>
#include <system_error>
#include <thread>

#include "net/gate.h"

namespace dogfs::net {

// The pool's state, shared with its detached threads, which may outlive the pool.
struct BlockingPool::State {
  struct Entry {
    std::shared_ptr<Job> job;
    OperationRef op;
  };

  State(size_t max, std::shared_ptr<Gate> g, std::shared_ptr<const void> h)
      : threads_max(max), gate(std::move(g)), held(std::move(h)) {}
  static void start_thread(std::shared_ptr<State> state) {
    ++state->threads;
    std::thread(&State::serve, std::move(state)).detach();
  }
  static void serve(std::shared_ptr<State> state);

  const size_t threads_max;
  const std::shared_ptr<Gate> gate;
  const std::shared_ptr<const void> held;
  std::mutex mutex;  // guards the members below
  std::condition_variable changed;
  std::deque<Entry> waiting;
  size_t threads = 0;
  size_t idle = 0;
  bool stopped = false;
};

void BlockingPool::State::serve(std::shared_ptr<State> state) {
  std::unique_lock lock(state->mutex);
  for (;;) {
    ++state->idle;
    state->changed.wait(lock, [&] { return state->stopped || !state->waiting.empty(); });
    --state->idle;
    if (state->stopped) break;
    Entry next = std::move(state->waiting.front());
    state->waiting.pop_front();
    lock.unlock();
    const bool begun = state->gate->enter();
    if (begun) next.job->run();
    next.job.reset();  // also closes the job's file, unless it is shared
    if (begun) state->gate->leave(next.op);
    lock.lock();
  }
  state->changed.notify_all();
}

BlockingPool::BlockingPool(size_t threads_max, std::shared_ptr<Gate> gate,
                           std::shared_ptr<const void> held)
    : state_(std::make_shared<State>(threads_max, std::move(gate), std::move(held))) {
  const std::lock_guard lock(state_->mutex);
  State::start_thread(state_);  // the pool always has at least one thread
}

BlockingPool::~BlockingPool() {
  std::unique_lock lock(state_->mutex);
  state_->stopped = true;
  state_->changed.notify_all();
  state_->changed.wait(lock, [this] { return state_->idle == 0; });
}

void BlockingPool::run(std::shared_ptr<Job> job, size_t, OperationRef op) {
  std::unique_lock lock(state_->mutex);
  state_->waiting.push_back({std::move(job), op});
  if (state_->waiting.size() > state_->idle && state_->threads < state_->threads_max) {
    try {
      State::start_thread(state_);
    } catch (const std::system_error&) {
      --state_->threads;  // no thread is available: the existing threads run the job
    }
  }
  lock.unlock();  // else the thread would wake only to wait for the lock
  state_->changed.notify_one();
}

}  // namespace dogfs::net
