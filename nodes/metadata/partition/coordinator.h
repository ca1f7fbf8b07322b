#pragma once
// Coordinator: runs the transactions of one group's leader (core/namespace/partition/README.md). In
// rounds, it locks the rows that an operation needs in other groups, until the operation can
// finish. One log entry of this group then decides a command, and the coordinator installs the
// outcome in each participant. Owned by the GroupReplica; one thread.

#include <functional>
#include <memory>
#include <set>
#include <vector>

#include "core/namespace/partition/read_set.h"
#include "nodes/metadata/partition/participant.h"
#include "nodes/metadata/partition/retry_queue.h"
#include "nodes/metadata/state/metadata_group.h"

namespace dogfs::nodes {

class Coordinator {
 public:
  using Read = std::function<void(const metadata::StateMachine&)>;
  // Returns the command for the log, or refuses it. Called again whenever more rows have been
  // locked.
  using Authorise = std::function<Result<metadata::Command>(const metadata::StateMachine&)>;
  // Runs the operation on the read sets so far. Returns nothing if the operation lacks no rows.
  using Attempt = std::function<std::optional<metadata::Conflict>(const metadata::Transaction&)>;

  Coordinator(Env& env, MetadataGroup& group, GroupDirectory& directory);
  ~Coordinator();
  Coordinator(const Coordinator&) = delete;
  Coordinator& operator=(const Coordinator&) = delete;

  // Finishes earlier leaders' transactions, until cancelled. The other methods need it running.
  Task<> run(Nursery& children);

  // Errors of execute(), read() and freeze(): kNotLeader; kUnavailable, with nothing done, if a
  // group does not answer or other transactions keep conflicting. execute() also returns kUnknown
  // and the errors of `authorise`. Do not cancel it while the server runs: its entry could still
  // commit afterwards.
  Task<Result<Committed>> execute(Authorise authorise, LogIndex tried_at);
  // Reads rows of several groups under locks, like freeze(). Both serve clusters below
  // kLocalGroupsVersion, whose servers may lack lock-free reads. `rows` estimates the rows to read.
  Task<Result<void>> read(Read read, size_t rows);
  // Has every other group freeze its state for an export, and calls `frozen` at that moment. Its
  // argument is the earliest of the groups' trash clocks, by which deleted files expire.
  Task<Result<std::vector<GroupId>>> freeze(uint64_t export_id,
                                            std::function<void(uint64_t)> frozen);

  Task<Result<bool>> may_unlock(DecisionQuestion question);
  bool is_idle() const { return running_.empty(); }
  uint64_t transactions() const { return next_number_; }
  // Committed transactions whose outcome a participant refuses, because it has lost its lock.
  size_t refused_outcomes() const { return refused_.size(); }

 private:
  class Running;
  struct Plan {
    Attempt attempt;
    metadata::PrefetchLimits reach;
    uint64_t export_id = 0;
    std::vector<metadata::WantedLock> wants = {};  // the locks wanted by all attempts so far
    bool only_reads = false;
    uint32_t version = 0;                // the cluster version at which `wants` were found
    RetryQueue::Place* place = nullptr;  // the command's place in the retry queue
  };

  // The log entry that a command's last attempt has made ready.
  struct Decision {
    Result<metadata::Command> command;
    std::vector<metadata::ReadSet> read_sets;
  };

  // Returns false if another transaction conflicts, or the cluster was upgraded meanwhile.
  Task<Result<bool>> lock_all(Running& running, Plan& plan);
  Task<bool> review_wanted_locks(Running& running, Plan& plan);
  Task<Result<bool>> lock(Running& running, Plan& plan, std::vector<metadata::WantedLock> wants);
  Task<> lock_in(GroupId group, LockRequest request, Running& running, Result<bool>& locked);
  Task<Result<void>> lock_for_reading(Plan plan, std::vector<GroupId>* participants);
  Task<Result<std::optional<Committed>>> try_command(Plan& plan, Decision& decision,
                                                     LogIndex tried_at);
  Task<> install(metadata::TransactionId transaction);
  Task<> install_in(metadata::TransactionId transaction, metadata::CommittedWrites outcome,
                    bool& all);
  Task<> forget(metadata::TransactionId transaction);
  Task<> unlock(GroupId group, metadata::TransactionId transaction);
  Task<bool> pause(Instant begun, int tries);
  struct Finishing;
  Task<Result<Committed>> finish_for_leader(metadata::Command command, Committed tried,
                                            MetadataGroup::Premise premise);
  Task<> finish(metadata::Command command, LogIndex tried_at, MetadataGroup::Premise premise,
                std::shared_ptr<Finishing> finishing);

  Env& env_;
  MetadataGroup& group_;
  GroupDirectory& directory_;
  Nursery* children_ = nullptr;  // set only while run() is active
  uint64_t next_number_ = 0;
  std::set<metadata::TransactionId> running_;
  std::set<metadata::TransactionId> installing_;
  std::set<metadata::TransactionId> refused_;
  RetryQueue retries_;
};

}  // namespace dogfs::nodes
