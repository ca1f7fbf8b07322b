#include "nodes/client/procedures/job_pool.h"

#include <algorithm>

#include <fmt/format.h>

#include "core/base/limits.h"
#include "core/base/outcome.h"

namespace dogfs::procedures {
namespace {

// The memory for concurrent file jobs: enough for 48 small files, or three large files.
constexpr uint64_t kCrewMemory = 48 * limits::kMiB;
constexpr size_t kCrewDirectoriesMax = 8;
constexpr int kCrewAttemptsMax = 4;
constexpr uint64_t kPatientFailuresMax = 100;

Task<> run_and_join(Nursery& children, JobPool::Body& body, Result<void>& outcome) {
  outcome = co_await body(children);
  co_await children.join();
}

}  // namespace

JobPool::JobPool(Env& env, const ProgressObserver& observer)
    : env_(env), observer_(observer), memory_(env, kCrewMemory) {}

Task<Result<void>> JobPool::run_with_jobs(Body body) {
  Result<void> outcome;
  co_await nursery(env_, [&](Nursery& children) { return run_and_join(children, body, outcome); });
  co_return state_ ? outcome : state_;
}

Task<> JobPool::start_file(Nursery& children, uint64_t bytes, Task<> job) {
  const uint64_t weight = std::clamp<uint64_t>(bytes, limits::kMiB, kCrewMemory / 3);
  co_await memory_.take(weight);
  children.spawn(run_file(weight, std::move(job)));
}

Task<> JobPool::run_file(uint64_t weight, Task<> job) {
  if (state_) co_await std::move(job);
  memory_.give_back(weight);
}

Task<> JobPool::start_directory(Nursery& children, Task<> job) {
  if (directories_ == kCrewDirectoriesMax) co_return co_await std::move(job);
  ++directories_;
  children.spawn(run_directory(std::move(job)));
}

Task<> JobPool::run_directory(Task<> job) {
  co_await std::move(job);
  --directories_;
}

Task<Result<void>> JobPool::with_retries(std::function<Task<Result<void>>()> attempt) {
  for (int attempts = 1;; ++attempts) {
    auto done = co_await attempt();
    if (done || !is_transient(done.error()) || !state_ || attempts == kCrewAttemptsMax ||
        failures_ > kPatientFailuresMax)
      co_return done;
    co_await env_.sleep(attempts * 1s);
  }
}

void JobPool::note_failure(std::string_view path, const Error& error) {
  if (!state_) return;
  if (failures_++ == 0) first_failure_ = error.code;
  observer_.fails(error.in(fmt::format("{:?}", path)));
}

void JobPool::stop(const Error& error) {
  if (state_) state_ = fail(error);
}

}  // namespace dogfs::procedures
