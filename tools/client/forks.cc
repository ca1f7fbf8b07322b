#include "tools/client/forks.h"

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <map>
#include <memory>
#include <mutex>

#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/thread_pool.hpp>
#include <pthread.h>

#include "net/loop.h"

namespace dogfs {
namespace {

// How long fork() waits for the clients' threads to pause. A thread that never pauses is blocked in
// a caller's stream or is itself forking, and holds no lock of this library.
constexpr auto kRestPatience = std::chrono::seconds(1);

// A barrier at which the clients' threads wait during a fork.
class ForkGate {
 public:
  void rest() {
    std::unique_lock lock(mutex_);
    ++resting_;
    changed_.notify_all();
    changed_.wait(lock, [this] { return open_; });
  }
  void await_resting(size_t threads) {
    std::unique_lock lock(mutex_);
    changed_.wait_for(lock, kRestPatience, [&] { return resting_ >= threads; });
  }
  void open() {
    const std::scoped_lock lock(mutex_);
    open_ = true;
    changed_.notify_all();
  }

 private:
  std::mutex mutex_;
  std::condition_variable changed_;
  size_t resting_ = 0;
  bool open_ = false;
};

// The handlers of pthread_atfork() take no argument, so this state is global. It is never
// destroyed, since clients may outlive main().
struct ForkState {
  std::mutex mutex;                    // held during a fork
  std::map<net::Loop*, size_t> loops;  // each event loop, with its number of pool threads
  std::shared_ptr<ForkGate> gate;
  std::atomic<uint64_t> generation = 0;
};
ForkState& fork_state();

void before_fork() {
  ForkState& state = fork_state();
  state.mutex.lock();
  state.gate = std::make_shared<ForkGate>();
  const auto rest = [gate = state.gate] { gate->rest(); };
  size_t threads = 0;
  for (const auto& [loop, compute_threads] : state.loops) {
    boost::asio::post(loop->io(), rest);
    for (size_t i = 0; i < compute_threads; ++i) boost::asio::post(loop->compute_pool(), rest);
    threads += 1 + compute_threads;
  }
  state.gate->await_resting(threads);
}

void after_fork_in_parent() {
  fork_state().gate->open();
  fork_state().mutex.unlock();
}

void after_fork_in_child() {
  ++fork_state().generation;
  fork_state().loops.clear();
  fork_state().mutex.unlock();
}

ForkState& fork_state() {
  static ForkState* const state = [] {
    auto* const made = new ForkState;
    ::pthread_atfork(before_fork, after_fork_in_parent, after_fork_in_child);
    return made;
  }();
  return *state;
}

}  // namespace

ForkPauseHook::ForkPauseHook(net::Loop& loop, size_t compute_threads) : loop_(loop) {
  const std::scoped_lock lock(fork_state().mutex);
  fork_state().loops[&loop] = compute_threads;
}

ForkPauseHook::~ForkPauseHook() {
  const std::scoped_lock lock(fork_state().mutex);
  fork_state().loops.erase(&loop_);
}

uint64_t fork_generation() { return fork_state().generation; }

}  // namespace dogfs
