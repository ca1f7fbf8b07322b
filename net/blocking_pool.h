#pragma once
// BlockingPool: threads for system calls that may block forever, such as I/O on a hung disk or a
// lookup at an unresponsive name server. Owned by a process; it runs jobs as PoolCompute does.
// Threads are started on demand, up to a limit.
//
// The destructor does not wait: threads that are still in a call are left to end by themselves. Use
// the Gate to learn whether a job has ended.

#include <memory>

#include "core/env/compute.h"

namespace dogfs::net {

class Gate;

class BlockingPool final : public Compute {
 public:
  // The pool keeps `held` alive until its last thread has ended.
  BlockingPool(size_t threads_max, std::shared_ptr<Gate> gate,
               std::shared_ptr<const void> held = nullptr);
  ~BlockingPool() override;  // jobs that have not started are dropped
  BlockingPool(const BlockingPool&) = delete;
  BlockingPool& operator=(const BlockingPool&) = delete;

  void run(std::shared_ptr<Job> job, size_t work_bytes, OperationRef op) override;

 private:
  struct State;
  std::shared_ptr<State> state_;
};

}  // namespace dogfs::net
