#include "core/env/nursery.h"

#include <boost/asio/bind_cancellation_slot.hpp>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/this_coro.hpp>

#include "core/base/check.h"

namespace dogfs {
namespace {

// The outermost frame of every spawned task. It waits first, so that no child runs inside spawn().
Task<> run_task(Operations& operations, TaskCancellation& cancellation, Task<> body) {
  const Operations::LiveTask counted(operations, cancellation);
  cancellation.slot_of_waits = (co_await asio::this_coro::cancellation_state).slot();
  co_await suspend(operations, [&operations](OperationRef op) { operations.complete(op, {}); });
  co_await std::move(body);
}

void check_ended_well(std::exception_ptr thrown) {
  if (!thrown) return;
  try {
    std::rethrow_exception(thrown);
  } catch (const boost::system::system_error& error) {
    CHECK(error.code() == asio::error::operation_aborted, "a task ended with {}", error.what());
  } catch (const std::exception& error) {
    UNREACHABLE("a task ended with {}", error.what());
  }
}

}  // namespace

// Shared with every child's completion handler: a signal must outlive the coroutine it cancels.
struct Nursery::State {
  struct Child {
    TaskCancellation cancellation;
    TaskId task = 0;
  };
  explicit State(Env& e) : env(e), changed(e) {}

  Env& env;
  Event changed;
  std::list<Child> children;
  bool stopping = false;
};

Nursery::Nursery(Env& env) : state_(std::make_shared<State>(env)) {}

Nursery::~Nursery() {
  Operations& operations = state_->env.operations();
  CHECK(state_->children.empty() || !operations.alive(), "a nursery was left with {} children",
        state_->children.size());
  // Destroying a child's frames may end other children; take what is there one at a time.
  while (!state_->children.empty()) {
    const TaskId task = state_->children.front().task;
    operations.destroy_task(task);
    std::erase_if(state_->children, [&](const State::Child& child) { return child.task == task; });
  }
}

size_t Nursery::size() const { return state_->children.size(); }

void Nursery::spawn(Task<> child) {
  if (state_->stopping) return;
  Operations& operations = state_->env.operations();
  if (!operations.alive()) return;
  const auto place = state_->children.emplace(state_->children.end());
  place->task = operations.new_task();
  auto ended = [state = state_, place](std::exception_ptr thrown) {
    check_ended_well(thrown);
    state->children.erase(place);
    state->changed.notify();
  };
  operations.as_task(place->task, [&] {
    asio::co_spawn(
        operations.executor(), run_task(operations, place->cancellation, std::move(child)),
        asio::bind_cancellation_slot(place->cancellation.signal.slot(), std::move(ended)));
  });
}

void Nursery::stop() {
  state_->stopping = true;
  // A cancelled child ends later, from the event loop, so the list does not change here.
  for (auto& child : state_->children) child.cancellation.add_cause();
}

Task<> Nursery::join() {
  while (!state_->children.empty()) co_await state_->changed.wait();
}

Task<> nursery(Env& env, std::move_only_function<Task<>(Nursery&)> body) {
  namespace this_coro = asio::this_coro;
  Nursery children(env);
  std::exception_ptr thrown;
  try {
    co_await body(children);
  } catch (...) {
    thrown = std::current_exception();
  }
  // A cancelled task's every further co_await throws, even one of a clean-up coroutine before that
  // is entered. So this is switched off, here, until the children have ended. A cancellation that
  // comes meanwhile interrupts one wait; the task's state remembers it as it does an earlier one.
  const bool throws = co_await this_coro::throw_if_cancelled();
  co_await this_coro::throw_if_cancelled(false);
  children.stop();
  while (children.size() > 0) {
    try {
      co_await children.join();
    } catch (const boost::system::system_error&) {
      continue;
    }
  }
  co_await this_coro::throw_if_cancelled(throws);
  if (thrown) std::rethrow_exception(thrown);
  if ((co_await this_coro::cancellation_state).cancelled() != asio::cancellation_type::none)
    throw boost::system::system_error(asio::error::operation_aborted);
}

void start_root(Env& env, Task<> root, std::move_only_function<void()> done) {
  Operations& operations = env.operations();
  const auto cancellation = std::make_shared<TaskCancellation>();
  auto ended = [cancellation, done = std::move(done)](std::exception_ptr thrown) mutable {
    check_ended_well(thrown);
    if (done) done();
  };
  operations.as_task(operations.new_task(), [&] {
    asio::co_spawn(operations.executor(), run_task(operations, *cancellation, std::move(root)),
                   asio::bind_cancellation_slot(cancellation->signal.slot(), std::move(ended)));
  });
}

}  // namespace dogfs
