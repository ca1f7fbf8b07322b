#pragma once
// SnapshotScheduler: the root group's leader takes the scheduled tree snapshots, and deletes those
// that their schedule no longer keeps (README.md). Owned by the GroupReplica; one thread.

#include <map>
#include <string>
#include <vector>

#include "nodes/metadata/leader/leader_loop.h"
#include "nodes/metadata/snapshots/snapshot_taker.h"

namespace dogfs::nodes {

class SnapshotSchedulerTerm {
 protected:
  std::vector<metadata::Schedule> schedules_;
  bool outdated_ = true;          // the schedules' rows have changed since they were read
  uint64_t turns_in_doubt_ = 0;   // in a row, in which the time was not confirmed
  bool may_have_surplus_ = true;  // some snapshots may be due for deletion
  std::map<std::string, Instant> retry_at_;  // retry times of paths whose last snapshot failed
};

class SnapshotScheduler final : public LeaderLoopWith<SnapshotSchedulerTerm>, RowFollower {
 public:
  SnapshotScheduler(Env& env, MetadataGroup& group, SnapshotTaker& taker)
      : LeaderLoopWith(env, group), RowFollower(group), taker_(taker) {}

 private:
  Task<> turn(Term term) override;
  Duration pause() const override;
  void row_changed(const metadata::key::Parsed& key, std::string_view value, int sign) override;
  void rows_replaced() override { outdated_ = true; }

  void read_schedules();
  Task<> take(metadata::Schedule schedule);
  Task<Result<void>> delete_unneeded(metadata::SnapshotNumber number, WallTime trusted);
  Task<> delete_surplus();

  SnapshotTaker& taker_;
};

}  // namespace dogfs::nodes
