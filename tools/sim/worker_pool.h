#pragma once
// WorkerPool: runs numbered jobs in forked processes, so that a job that crashes or hangs affects
// no other job. Each worker takes one job after the other and answers each with one line of text;
// its stderr output is kept for the error message if it dies.
//
// Call it from a program without threads: workers are forks of it.

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "core/base/error.h"

namespace dogfs::tool {

struct WorkerPoolOptions {
  uint32_t workers = 1;
  uint64_t first = 1;
  uint64_t last = 1;
  // Jobs still running at this time are abandoned.
  std::optional<std::chrono::steady_clock::time_point> deadline = {};
};

// Runs one job in a worker process, and returns its result as one line.
using Job = std::function<std::string(uint64_t number)>;
// Called in the parent as each job ends, with its line, or with kUnknown and the stderr of a worker
// that died. Returning false starts no more jobs, and abandons running jobs.
using JobEnded = std::function<bool(uint64_t number, const Result<std::string>& line)>;

// Runs the jobs in forked workers. Fails with kIo if no process can be started.
Result<void> run_jobs(const WorkerPoolOptions& options, const Job& job, const JobEnded& ended);

}  // namespace dogfs::tool
