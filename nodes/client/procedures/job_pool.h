#pragma once
// JobPool: limits the concurrent jobs of one tree walk, and counts their failures. A file that
// fails is reported and the walk continues; stop() ends the walk. Owned by the walk; one thread.

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/error.h"
#include "core/env/nursery.h"
#include "core/env/run_concurrently.h"

namespace dogfs::procedures {

// Callbacks for a command's progress: the total bytes, the bytes just finished, and each failure.
struct ProgressObserver {
  std::function<void(uint64_t bytes)> expects = [](uint64_t) {};
  std::function<void(uint64_t bytes)> advances = [](uint64_t) {};
  std::function<void(const Error&)> fails = [](const Error&) {};  // names a file or an object
};

class JobPool {
 public:
  JobPool(Env& env, const ProgressObserver& observer);

  // Runs `body`, and waits for the jobs that it starts.
  using Body = std::function<Task<Result<void>>(Nursery&)>;
  Task<Result<void>> run_with_jobs(Body body);
  // Starts the job for a file of this size, as soon as the memory budget allows.
  Task<> start_file(Nursery& children, uint64_t bytes, Task<> job);
  // Starts a directory's job in the background, or awaits it if too many such jobs are running.
  Task<> start_directory(Nursery& children, Task<> job);
  // Repeats the attempt a few times while the cluster is unavailable.
  Task<Result<void>> with_retries(std::function<Task<Result<void>>()> attempt);
  // with_retries() as a function object.
  auto retry() { return std::bind_front(&JobPool::with_retries, this); }

  void note_failure(std::string_view path, const Error& error);
  uint64_t failures() const { return failures_; }
  Code first_failure() const { return first_failure_; }
  void stop(const Error& error);
  // The first error that was passed to stop().
  const Result<void>& state() const { return state_; }

 private:
  Task<> run_file(uint64_t weight, Task<> job);
  Task<> run_directory(Task<> job);

  Env& env_;
  const ProgressObserver& observer_;
  ByteBudget memory_;
  size_t directories_ = 0;
  uint64_t failures_ = 0;
  Code first_failure_ = Code::kIo;
  Result<void> state_;
};

}  // namespace dogfs::procedures
