#pragma once
// Participant: a group's part in the transactions of other groups. It locks rows, returns them as a
// read set, and installs outcomes. It never releases a lock without asking the coordinator. Owned
// by the GroupReplica; one thread.

#include <map>
#include <set>
#include <tuple>
#include <vector>

#include "core/env/nursery.h"
#include "core/namespace/partition/read_set.h"
#include "core/namespace/partition/steps.h"
#include "nodes/metadata/state/metadata_group.h"

namespace dogfs::nodes {

class Exports;
class GroupDirectory;

// Asks a group to lock rows. The reply is their ReadSet, or nothing if another transaction
// conflicts.
struct LockRequest {
  metadata::TransactionId transaction;
  std::vector<metadata::WantedLock> wants;
  metadata::PrefetchLimits reach;
  uint64_t export_id = 0;  // not 0: the locked state is kept for this export
  auto fields(this auto& self) {
    return std::tie(self.transaction, self.wants, self.reach, self.export_id);
  }
};

// A participant asks the coordinator whether it may drop its locks without an outcome (a bool).
struct DecisionQuestion {
  metadata::TransactionId transaction;
  GroupId participant;
  auto fields(this auto& self) { return std::tie(self.transaction, self.participant); }
};

class Participant {
 public:
  Participant(Env& env, MetadataGroup& group, GroupDirectory& directory, Exports& exports)
      : env_(env), group_(group), directory_(directory), exports_(exports) {}

  // While this server leads, asks the coordinators about old locks. Runs until cancelled.
  Task<> run(Nursery& children);

  // Locks rows and returns them, or nothing on a conflict. kPrecondition: a group without a quorum
  // holds the locks, so retrying is pointless.
  Task<Result<std::optional<metadata::ReadSet>>> lock(LockRequest request);
  // Proposes a step, and retries for a while if locks are in its way.
  Task<Result<void>> take_step(metadata::GroupStep step);

 private:
  bool is_free(const metadata::TransactionId& transaction, const metadata::LockSet& claim) const;
  Result<void> check_not_stuck(const metadata::TransactionId& transaction,
                               const metadata::LockSet& claim) const;
  Task<> ask_coordinator(metadata::TransactionId transaction);

  Env& env_;
  MetadataGroup& group_;
  GroupDirectory& directory_;
  Exports& exports_;
  std::set<metadata::TransactionId> asking_;
};

}  // namespace dogfs::nodes
