#pragma once
// ReadAttempts: the calls of one read of several groups, attempt after attempt. The moment of an
// attempt is its beginning. Each group gets an index that it had applied before, and answers only
// with rows that have not changed since. After two attempts in vain the groups hold the writers of
// those rows back. Lives in the frame of a JointReader's call.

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
    Nursery*& children;                 // sends the ends of holds; null while the server stops
  };
  // `paths`: what the read is about.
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
  // Makes the calls side by side. False: the attempt has failed. kUnavailable names a silent group.
  Task<Result<bool>> ask(std::vector<Call>& calls);

  // For reads of this group's own rows, and for what hinders them. Always false.
  metadata::Moment own_moment() const;
  Task<bool> hindered(metadata::Hindrance hindrance);

  // True once: this attempt checks nothing, and should only find how far each group is read.
  bool surveys() const { return phase_ == Phase::kSurvey; }
  bool unchecked() const { return stale_ || surveys(); }
  void hold_up_to(GroupId group, std::string path) { ends_[group] = std::move(path); }

 private:
  enum class Phase : uint8_t { kFree, kSurvey, kHoldPaths, kHoldAll };

  void begin();
  void go_on_after_change();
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
  // Of the present attempt.
  std::map<GroupId, LogIndex> since_;
  std::map<GroupId, LogIndex> confirmed_;
  std::optional<Error> obstacle_;  // it met a lock
};

}  // namespace dogfs::nodes
