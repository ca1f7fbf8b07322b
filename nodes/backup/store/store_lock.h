#pragma once
// StoreLock: lets one backup or prune change a store at a time. The holder rewrites its lock every
// few seconds, and a lock that stays the same is broken by the next run. No clock is compared.
//
// A holder may only have been paused. So it first stores its intent, then calls confirm(), and only
// then acts (../README.md). Owned by one run.

#include <functional>
#include <string>
#include <vector>

#include "core/env/event.h"
#include "core/env/nursery.h"
#include "nodes/backup/store/repository.h"

namespace dogfs::backup {

class StoreLock {
 public:
  explicit StoreLock(Repository& repository)
      : repository_(repository), ended_(repository.env()), renewals_ended_(repository.env()) {}

  // Runs `work` under the lock, with a nursery that ends with it. `holder` tells others who has the
  // lock. kPrecondition: another run has it. A cancelled call leaves the lock to be broken.
  using Work = std::function<Task<Result<void>>(Nursery&)>;
  Task<Result<void>> hold(std::string holder, Work work);
  // Checks that this run still holds the lock. kPrecondition: another run has broken it.
  Task<Result<void>> confirm();
  // The name of the lock's object, while the lock is held.
  const std::string& name() const { return name_; }
  // Deletes empty lock objects. A run that may not delete releases its lock by emptying it.
  Task<Result<void>> remove_released();

 private:
  Task<Result<std::vector<std::string>>> held_locks();
  Task<Result<void>> break_if_abandoned(std::string other);
  Task<Result<void>> acquire();
  Task<Result<void>> renew();
  Task<> keep_renewing();
  Task<> run_while_renewing(Nursery& children, Work work, Result<void>& outcome);
  Task<> release();

  Repository& repository_;
  std::string holder_;
  std::string name_;
  uint64_t renewals_ = 0;
  Event ended_;
  Event renewals_ended_;  // no renewal is in flight or will follow
};

}  // namespace dogfs::backup
