#include "sim/run/workloads/backup/interrupted_store.h"

#include <utility>

#include "core/base/outcome.h"
#include "nodes/backup/job_pool.h"

namespace dogfs::sim {

Task<Result<void>> InterruptedStore::admit(std::string call) {
  while (is_paused_ && (pauses_holds_ || !call.contains(" locks/reader-")))
    co_await env_.sleep(50ms);
  const bool is_read = call.starts_with("get ");
  if (!state_ || call.empty() || !call.starts_with(interruption_.at) ||
      is_read != interruption_.at.starts_with("get "))
    co_return state_;
  if (interruption_.passes > 0) {
    --interruption_.passes;
  } else if (interruption_.is_full) {
    co_return fail(Code::kNoSpace, "the store is full");
  } else if (interruption_.meanwhile) {
    interruption_.at = "never";
    is_paused_ = true;
    pauses_holds_ = !is_read;
    co_await interruption_.meanwhile();
    is_paused_ = false;
  } else {
    state_ = fail(Code::kUnavailable, "the command was killed");
    // In half of the cases, the write during which the command is killed still reaches the store.
    if (env_.random().chance(1, 2)) co_return Result<void>();
  }
  co_return state_;
}

template <class Value>
Task<Result<Value>> InterruptedStore::perform(Task<Result<Value>> call, std::string name) {
  CO_TRY_VOID(co_await admit(std::move(name)));
  auto outcome = co_await std::move(call);
  // Reports a transient store error here, since callers would mistake it for a cluster fault.
  if (!outcome && is_transient(outcome.error()))
    violations_.add(Oracle::kBackup, "the S3 client gave up: {}", outcome.error());
  if (!state_) co_return fail(state_.error());
  co_return outcome;
}

Task<Result<void>> InterruptedStore::put(std::string name, Buffer bytes) {
  return perform(s3_.put(name, std::move(bytes)), "put " + name);
}

Task<Result<Buffer>> InterruptedStore::get(std::string name, backup::ObjectRange range) {
  return perform(s3_.get(name, range), "get " + name);
}

Task<Result<std::vector<backup::StoredObject>>> InterruptedStore::list(std::string folder) {
  return perform(s3_.list(std::move(folder)));
}

Task<Result<void>> InterruptedStore::remove(std::string name) {
  return perform(s3_.remove(name), "remove " + name);
}

Task<Result<bool>> InterruptedStore::has_other_checksum(std::string name, Buffer bytes) {
  return perform(s3_.has_other_checksum(std::move(name), std::move(bytes)));
}

}  // namespace dogfs::sim
