#pragma once
// LeaseRecalls: the leader's knowledge of the mounts that hold leases on directories: until when
// each may rely on its leases, and which leases it must give up
// (core/namespace/rules/leases/README.md). That knowledge lasts for one term, but followers also
// note when a holder was suspended. Owned by the MetadataGroup; one thread.

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "core/env/event.h"
#include "core/env/nursery.h"
#include "core/namespace/api/queries.h"
#include "core/namespace/store/indexes/directory_lease_index.h"

namespace dogfs::nodes {

class MetadataGroup;

class LeaseRecalls {
 public:
  LeaseRecalls(Env& env, MetadataGroup& group) : env_(env), group_(group) {}

  // Logs the end of each recalled lease, once its holder has confirmed or is silent. Never returns.
  Task<> run(Nursery& children);

  // Recalls the leases for a writer. Returns when they have ended, when this server leads no more,
  // or at the deadline.
  Task<> recall(std::vector<metadata::RecalledLease> leases, Instant deadline);

  // Called on every member, after it has applied an entry that may suspend holders.
  void note_suspensions();

  // Whether a writer still waits for the leases of an earlier term to run out. Another leader may
  // begin that wait anew, so a hand-over that can wait should.
  bool outwaits_earlier_term();

  // The remaining methods require that this server leads, and has passed a read barrier since the
  // query arrived.

  // Notes a mount's query, and returns whether it renews the leases. `rights_version` changes with
  // the users and their policies.
  bool hear(const metadata::DirectoryLeaseQuery& query, uint64_t rights_version);
  // True: the mount was suspended, and may be renewed again.
  Task<bool> await_resumption(uint64_t token);
  // Returns when the mount has a lease to give up, or after kRenewalHeldFor.
  Task<> await_recall(uint64_t token);
  // `renews` is false if the answer has no room for all recalls.
  metadata::DirectoryLeaseAnswer answer_for(uint64_t token);
  // Recalls all leases of this token.
  void dismiss(uint64_t token);
  // For how much longer this mount gets no lease on the directory; 0 if it may have the lease.
  Duration refusal_time(uint64_t token, InodeId directory);

 private:
  struct Holder {
    Instant relies_until;
    uint64_t last_query = 0;  // like `paused_by`, a DirectoryLeaseQuery::sequence
    uint64_t paused_by = 0;
    std::map<InodeId, uint64_t> recalls = {};  // their numbers; directory 0 stands for all leases
    uint64_t last_recall = 0;
    uint64_t confirmed = 0;
    bool is_ending = false;
    bool is_idle = false;  // it has paused in this term, and was not renewed since
    std::optional<uint64_t> rights_version = {};
    Instant suspension_due = kNever;  // unless it confirms a recall before
    bool is_suspending = false;       // an entry that suspends it may be on its way
    bool may_resume = false;          // it has heard this leader since its suspension

    bool owes_confirmation() const {
      return std::ranges::any_of(recalls,
                                 [this](auto& recall) { return recall.second > confirmed; });
    }
  };
  struct Suspension {
    LogIndex entry;
    Instant applied;  // on this server, and so after the holder's last renewal
  };
  // A directory that a writer needed, and that is therefore not leased for a while.
  struct Contention {
    Instant until;
    Duration pause = {};
    bool whole = false;  // the directories below are not leased either
  };

  const metadata::DirectoryLeaseIndex& index() const;
  Task<> watch_terms();
  void follow_term();
  Holder& holder(Epoch epoch);
  bool is_held(const metadata::RecalledLease& lease) const;
  void begin_recall(Holder& from, InodeId directory);
  void recall_untold(Epoch epoch, Holder& from);
  bool spares_other_leases() const;
  std::optional<std::vector<InodeId>> leases_in_tree(const metadata::RecalledLease& lease) const;
  Task<bool> await_ends(std::vector<metadata::RecalledLease> leases, Instant deadline);
  bool is_suspended(Epoch epoch);
  Instant relies_until(Epoch epoch);
  void add_suspension(Epoch epoch, bool is_awaited, metadata::EndDirectoryLeases& ends);
  void add_due_ends(Epoch epoch, metadata::EndDirectoryLeases& ends, Instant& next_due);
  void note_contention(const metadata::RecalledLease& lease);
  metadata::EndDirectoryLeases due_ends(Instant& next_due);

  Env& env_;
  MetadataGroup& group_;
  Term term_;
  Instant elected_;
  LogIndex elected_at_index_;
  uint64_t last_recall_ = 0;
  std::map<Epoch, Holder> holders_;
  std::map<Epoch, Suspension> suspensions_;
  std::set<metadata::RecalledLease> emptied_trees_;  // their marks are about to be cleared
  std::map<InodeId, Contention> contended_;
  Event changed_{env_};
};

}  // namespace dogfs::nodes
