#pragma once
// Comparisons: performs a follower's WorkList, many keys side by side. Each key is listed anew for
// its comparison, so a prefix's job only finds keys. Owned by the follower's turn; one thread.

#include <array>
#include <set>
#include <string>

#include "core/env/event.h"
#include "core/env/nursery.h"
#include "nodes/gateway/import/follow/work_list.h"
#include "nodes/gateway/import/key_import.h"

namespace dogfs::nodes {

class Comparisons {
 public:
  Comparisons(ImportLink& link, WorkList& work) : link_(link), work_(work) {}

  // Runs until it is cancelled.
  Task<> run();
  // Compares the files that the primary is still writing. Their failures do not count.
  Task<> compare_unfinished_files();
  // Adds those files to the work, so that the lag covers their changes before `since`.
  Task<Result<void>> add_unfinished_files(Instant since);

  // Comparisons begin only while the primary is connected, and its settings are known.
  void set_connected(bool connected);
  bool is_connected() const { return is_connected_; }
  // `begun` is when the comparison of the settings began.
  void take_settings(const ImportRun& settings, Instant begun);
  bool has_settings() const { return bucket_ != nullptr; }
  // A comparison has met versions or locks that the known settings rule out.
  Event& settings_outdated() { return settings_outdated_; }
  // To be notified when work is added. Notified when a job ends.
  Event& changed() { return changed_; }

  // Reports the run's failures and differences, except those that were reported lately.
  void report_news(const ImportCounts& counts);
  const std::string& last_failure() const { return last_failure_; }
  // When a comparison of all keys last ended.
  WallTime& compared() { return compared_; }

 private:
  bool may_begin() const { return is_connected_ && bucket_ && !settings_outdated_.is_set(); }
  Task<> dispatch(Nursery& children);
  Task<> perform(WorkList::Lane lane, WorkList::Job job);
  Task<> compare_key(WorkList::Job job, bool is_unfinished);
  Task<Result<void>> list_and_import(ImportRun& run, WorkList::Job job);
  Task<Result<void>> compare_prefix(ImportRun& run, WorkList::Job job);
  Task<> compare_found(RemoteKey key, WorkCause cause, bool is_unfinished);
  void prepare(ImportRun& run) const;

  ImportLink& link_;
  WorkList& work_;
  Event changed_{link_.env};
  Event ready_{link_.env};
  Event settings_outdated_{link_.env};
  std::array<size_t, WorkList::kLanes.size()> running_{};
  bool is_connected_ = false;
  BucketPointer bucket_;
  bool with_versions_ = false;
  bool is_way_back_ = false;
  Instant settings_read_;
  Instant lock_seen_ = kNever;  // when a version first needed the object lock that the bucket lacks
  WallTime compared_;
  std::string last_failure_;
  std::set<std::string> reported_;
};

}  // namespace dogfs::nodes
