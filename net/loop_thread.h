#pragma once
// LoopThread: an additional thread of a program, with a Loop and a Process of its own. Its code
// shares only the captures of its main function with other threads. Owned by the program's main
// thread. Destroying it cancels its main, and waits for the thread.

#include <functional>
#include <memory>
#include <thread>

#include "core/env/event.h"
#include "net/loop.h"
#include "net/process.h"

namespace dogfs::net {

class LoopThread {
 public:
  using Main = std::move_only_function<Task<>(Env&)>;

  // Starts the thread. Fails like Process::make(), or with kUnavailable if no thread is available.
  static Result<std::unique_ptr<LoopThread>> start(const Loop::Options& loop,
                                                   ProcessOptions process, Main main);
  ~LoopThread();
  LoopThread(const LoopThread&) = delete;
  LoopThread& operator=(const LoopThread&) = delete;

 private:
  explicit LoopThread(const Loop::Options& options) : loop_(options) {}
  void run(Main main);

  Loop loop_;
  std::unique_ptr<Process> process_;
  std::unique_ptr<Event> stop_;
  std::thread thread_;
};

}  // namespace dogfs::net
