#pragma once
// AppendDisks: the append logs of all data directories of a chunk server, one AppendLogs each, used
// as one. Owned by the chunk node beside its Disks, which outlive it; one thread. The logs of a
// disk that has failed are not here.

#include <functional>
#include <memory>
#include <set>
#include <vector>

#include "core/chunk/append_logs.h"

namespace dogfs {
class Nursery;
}

namespace dogfs::chunk {

class Disks;

class AppendDisks {
 public:
  // When the disks are open; tries for two seconds where a disk errs, and goes on trying in run().
  // An error of the last disk that cannot be used, when none can.
  static Task<Result<std::unique_ptr<AppendDisks>>> open(Env& env, Disks& disks);

  // As AppendLogs.
  Task<> run();
  // kIo: it may be on a disk that works, but did not yet say which logs it has.
  Task<Result<std::shared_ptr<AppendLog>>> find(ShardName name);
  std::shared_ptr<AppendLog> find_at_once(const ShardName& name);
  // On a disk that Disks::choose gives for a log of `bytes`.
  Task<Result<std::shared_ptr<AppendLog>>> find_or_create(AppendOrigin origin, uint64_t bytes);
  Task<Result<void>> remove(ShardName name);
  // With `may_doubt`, damage is told to whoever hears of doubts.
  Task<Result<void>> verify(ShardName name, AppendLog::Pause pause = {}, bool may_doubt = false);
  void condemn(const ShardName& name, Error damage);
  void when_in_doubt(std::function<void(const ShardName&)> doubt);
  // Those on that disk, as far as it said which it has.
  std::vector<ShardName> names(size_t disk) const;
  bool contains(const ShardName& name) const { return holder(name) != nullptr; }

  // The log was ordered deleted. If it lies on a failed disk, it is removed when that disk returns.
  void remove_on_return(const ShardName& name);
  // Between Disks::reopen and Disks::take_back, while run() runs: finds the disk's logs anew. Gives
  // the names of all logs that it has or had, for the caller to doubt.
  Task<Result<std::vector<ShardName>>> reopen(size_t disk);
  // Also between them, with nothing awaited before take_back. True when no log of the disk has a
  // stand-in on another disk or is to be removed; else settle_stand_ins() is to be called.
  bool is_settled(size_t disk) const;
  // A log that was asked for while its disk was away was made anew on another one. The longer of
  // the two stays, sealed as high as either.
  Task<Result<void>> settle_stand_ins(size_t disk);

 private:
  AppendDisks(Env& env, Disks& disks) : env_(env), disks_(disks) {}
  // Null: none of the disks that work.
  AppendLogs* holder(const ShardName& name) const;
  AppendLogs* holder_except(const AppendLogs* other, const ShardName& name) const;
  // As holder(), once the log is not busy and has at most one file.
  Task<Result<AppendLogs*>> sole_holder(ShardName name);
  Task<Result<void>> merge(AppendLogs& first, AppendLogs& second, ShardName name);
  Task<> keep(Nursery& children);
  Task<> open_late(Nursery& children, size_t disk);
  Task<Result<void>> settle(AppendLogs& returned, AppendLogs& stand_in, ShardName name);
  // The error of a log that no disk has.
  Error not_here(const ShardName& name) const;

  Env& env_;
  Disks& disks_;
  std::function<void(const ShardName&)> doubt_;
  std::vector<std::unique_ptr<AppendLogs>> logs_;  // by disk; null: it could not be used so far
  // Of disks before they failed: tasks may still refer to them.
  std::vector<std::unique_ptr<AppendLogs>> former_;
  std::set<ShardName> unwanted_;  // see remove_on_return()
  Nursery* children_ = nullptr;   // while run() runs
};

}  // namespace dogfs::chunk
