#pragma once
// Crew: bounds the work that one walk of a tree does at a time, and collects its failures. A file
// that fails is named and the walk goes on; stop() ends the walk. Owned by the walk; one thread.

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/error.h"
#include "core/env/nursery.h"
#include "core/env/perform_all.h"

namespace dogfs::backup {

// Hears how a command proceeds.
struct Observer {
  std::function<void(uint64_t bytes)> expects = [](uint64_t) {};
  std::function<void(uint64_t bytes)> advances = [](uint64_t) {};
  std::function<void(const Error&)> fails = [](const Error&) {};  // names a file or an object
};

class Crew {
 public:
  Crew(Env& env, const Observer& observer);

  // Runs `body`, and waits for the jobs that it starts.
  using Body = std::function<Task<Result<void>>(Nursery&)>;
  Task<Result<void>> together(Body body);
  // Waits for room, and starts the job of a file with so many bytes.
  Task<> start_file(Nursery& children, uint64_t bytes, Task<> job);
  // Starts the job of a directory, or runs it to its end if many are running.
  Task<> start_directory(Nursery& children, Task<> job);
  // Repeats the attempt a few times while the cluster is unavailable.
  Task<Result<void>> patiently(std::function<Task<Result<void>>()> attempt);

  void note_failure(std::string_view path, const Error& error);
  uint64_t failures() const { return failures_; }
  Code first_failure() const { return first_failure_; }
  void stop(const Error& error);
  const Result<void>& state() const { return state_; }

 private:
  Task<> run_file(uint64_t weight, Task<> job);
  Task<> run_directory(Task<> job);

  Env& env_;
  const Observer& observer_;
  Budget memory_;
  size_t directories_ = 0;
  uint64_t failures_ = 0;
  Code first_failure_ = Code::kIo;
  Result<void> state_;
};

inline bool is_transient(const Error& error) {
  return error.is(Code::kUnavailable) || error.is(Code::kUnknown) || error.is(Code::kDeadline);
}

}  // namespace dogfs::backup
