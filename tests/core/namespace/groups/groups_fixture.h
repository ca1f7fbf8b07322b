#pragma once
// GroupsFixture: the state machines of all groups of a cluster, with one client. It does what
// clients and leaders do between them: follows redirects, runs transactions, installs outcomes and
// splits. Each call ends before the next begins. Owned by one test case, which fails when a step is
// refused that must succeed. With one group it is the plain state machine.

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/namespace/api/cluster_version.h"
#include "core/namespace/partition/own_view.h"
#include "core/namespace/partition/read_set.h"
#include "core/namespace/partition/steps.h"
#include "core/namespace/state_machine.h"

namespace dogfs::metadata {

class GroupsFixture {
 public:
  explicit GroupsFixture(uint32_t version = kLatestClusterVersion);

  // Splits a metadata group's key range in half, and returns the new group.
  GroupId split(GroupId group, uint64_t stripe_names = 0);
  GroupId owner_of(Slot slot) const { return group_owning_slot(groups, slot)->first; }

  // Send the client's next command, or a query. Both go to the group `first_asked` first.
  Response ask(const Operation& operation);
  QueryResponse read(const Query& query) { return read_as(query, nullptr); }
  // `reader` is not checked in listings and sums that span groups.
  QueryResponse read_as(const Query& query, const Asker* reader);
  // Applies an operation that the group's leader proposes itself.
  Response lead(GroupId group, const Operation& operation);
  // Builds the client's next request to this group, without sending it.
  Command request_to(GroupId group, Operation operation);
  // Applies one log entry, without following redirects or finishing transactions. It first ends the
  // leases on directories that are in the way.
  Response apply(GroupId group, const Command& command);
  Response step(GroupId group, const GroupStep& step);

  // Takes over the client session of `other`, the fixture whose groups were copied into this one.
  void continue_as_client_of(const GroupsFixture& other) {
    client = other.client;
    request_ = other.request_;
  }

  StateMachine joined() const;
  void check() const;

  std::map<GroupId, StateMachine> groups;
  ClientId client;
  WallTime wall{1};
  std::optional<Asker> asker;  // the caller on whose behalf commands run
  GroupId first_asked;
  bool delays_outcomes = false;  // leaves transactions unfinished, with their participants locked
  GroupId last_asked;
  // The latest transaction that wrote to other groups, and the number of such transactions.
  TransactionId last_transaction;
  std::vector<CommittedWrites> last_outcomes;
  uint64_t joint_writes = 0;
  uint64_t lock_rounds = 0;
  size_t most_wants = 0;  // the most locks requested in one round
  uint64_t shares = 0;    // partial answers that groups gave for listings and sums

 private:
  using Attempt = std::function<std::optional<Conflict>()>;

  Response run(GroupId group, Command command);
  QueryResponse gather(const Query& query, const QueryFanOut& spread);
  void read_with_locks(const std::function<void(const StateMachine&)>& read);
  Transaction begin(GroupId coordinator);
  void lock_until_unhindered(Transaction& transaction, const Attempt& attempt);
  void lock(Transaction& transaction, const std::vector<WantedLock>& wants, PrefetchLimits reach);
  void end(const TransactionId& transaction);
  std::vector<const Tables*> all_tables() const;

  RequestId request_;
  uint64_t transactions_ = 0;
};

}  // namespace dogfs::metadata
