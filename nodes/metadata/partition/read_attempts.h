#pragma once
// ReadAttempts: the calls of one read of several groups, attempt after attempt. An attempt reads
// the state as of its beginning. Each group gets an index that it had applied before, and answers
// only with rows that have not changed since. After two failed attempts the groups hold the writers
// of those rows back. Lives in the frame of a JointReader's call.

#include <functional>
#include <map>
#include <set>
#include <vector>

#include "core/env/nursery.h"
#include "nodes/metadata/partition/read_calls.h"
#include "nodes/metadata/state/metadata_group.h"

namespace dogfs::nodes {

class GroupDirectory;

class ReadAttempts {
 public:
  struct Parts {
    Env& env;
    MetadataGroup& group;
    GroupDirectory& directory;
    std::map<GroupId, LogIndex>& seen;  // the latest index that each group has answered with
    Nursery*& children;                 // runs the calls that release holds; null during shutdown
  };
  // `paths` are the paths being read, whose writers may have to be delayed.
  ReadAttempts(const Parts& parts, metadata::TransactionId id, HeldPaths paths, bool stale);
  ~ReadAttempts();
  ReadAttempts(const ReadAttempts&) = delete;
  ReadAttempts& operator=(const ReadAttempts&) = delete;

  // Calls `attempt` until it returns true. Errors: its own; kNotLeader; kUnavailable after a while.
  Task<Result<void>> repeat(std::function<Task<Result<bool>>()> attempt);

  struct Call {
    GroupId group;
    ReadRequest::Wanted wanted;
    ReadReply reply = {};
  };
  // Makes the calls concurrently. False: the attempt failed. kUnavailable: a group is unresponsive.
  Task<Result<bool>> ask(std::vector<Call>& calls);

  // The point in the log as of which this group's own rows are read. If they have changed or are
  // locked, call handle_conflict(), which always returns false.
  metadata::ReadPoint local_read_point() const;
  Task<bool> handle_conflict(metadata::Conflict conflict);

  // Whether this attempt only finds the key range that the read needs in each group, unvalidated.
  bool is_discovery_attempt() const { return phase_ == Phase::kSurvey; }
  bool unchecked() const { return stale_ || is_discovery_attempt(); }
  void hold_up_to(GroupId group, std::string path) { ends_[group] = std::move(path); }

 private:
  enum class Phase : uint8_t { kFree, kSurvey, kHoldPaths, kHoldAll };

  void begin();
  void retry_after_change();
  void release();
  ReadRequest request_for(const Call& call);
  Task<> make(Call& call, Result<void>& outcome);

  const Parts parts_;
  const metadata::TransactionId id_;
  const HeldPaths paths_;
  const bool stale_;
  Phase phase_ = Phase::kFree;
  int attempts_in_phase_ = 0;
  Instant phase_begun_;
  std::map<GroupId, std::string> ends_;
  std::set<GroupId> holding_;
  // These members describe the current attempt.
  std::map<GroupId, LogIndex> since_;
  std::map<GroupId, LogIndex> confirmed_;
  std::optional<Error> obstacle_;  // set if the attempt met a lock
};

}  // namespace dogfs::nodes
