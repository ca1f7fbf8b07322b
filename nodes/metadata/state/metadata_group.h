#pragma once
// MetadataGroup: one replicated part of the metadata on this server, as the server's loops and
// calls see it: execute a command, read the state, know whether this server leads. Owned by the
// metadata node beside the host and the state; one thread.

#include <functional>
#include <optional>

#include "core/base/metrics.h"
#include "core/namespace/api/commands.h"
#include "core/namespace/state_machine.h"
#include "core/namespace/store/tables.h"
#include "nodes/metadata/state/current_state.h"
#include "nodes/metadata/state/group_context.h"
#include "nodes/metadata/state/lease_recalls.h"
#include "nodes/metadata/state/write_holds.h"

namespace dogfs::nodes {

class MetadataGroup final : public GroupContext {
 public:
  MetadataGroup(Env& env, RaftHost& host, MetadataState& state);
  ~MetadataGroup();

  // The rows that this server has applied. They may lag by any number of entries, also on a new
  // leader, and may be empty after a restart. So a leader decides only from a CurrentState.
  const metadata::StateMachine& state() const { return state_.machine(); }
  // Nothing unless this server leads and is_current().
  std::optional<CurrentState> current();
  // The same, but waits until a new leader has caught up. Errors as RaftHost::read_barrier.
  Task<Result<CurrentState>> catch_up();
  // Also proves that no other server had taken over when this was called.
  Task<Result<CurrentState>> read_barrier();

  metadata::RowListeners& listeners() { return state_.listeners(); }

  // The state as it is now, for ever.
  metadata::Snapshot freeze() { return state_.freeze_rows(); }

  // kUnsupported when the cluster's version does not allow the command: it must not reach the log,
  // for a server that does not know it would stop there.
  Result<void> check_version(const metadata::Command& command) const;
  // The newest cluster version that this server understands.
  uint32_t newest_version() const;
  // The bytes of a Response and the index at which it was given. Errors as RaftHost::propose.
  Task<Result<Committed>> execute(metadata::Command command);
  // The same for the bytes of a command that was checked, without a coroutine: as the host's.
  void execute(std::string_view command, RaftHost::ProposalThen then);

  // It has applied an entry of the present term, and so all that earlier leaders acknowledged.
  bool is_current() const { return host_.core().log().term_at(host_.applied()) == term(); }
  void describe(Metrics& metrics) const;

  // --- Transactions (nodes/metadata/partition/README.md) ---

  using Premise = CurrentState::Premise;
  // Goes on with an operation of the leader whose entry was answered Unfinished.
  using Finisher = std::function<Task<Result<Committed>>(metadata::Command, Committed, Premise)>;
  void set_finisher(Finisher finisher) { finisher_ = std::move(finisher); }
  // Notified when locks, decisions or slots may have changed.
  Event& stepped() { return stepped_; }
  // Until when a transaction waits for a lock. Drawn, so that of two that wait for each other one
  // gives up first.
  Instant end_of_patience();
  // While one lives, new transactions let it go first.
  class Waiter {
   public:
    explicit Waiter(MetadataGroup& group) : group_(group) { ++group_.waiters_; }
    ~Waiter() { --group_.waiters_; }
    Waiter(const Waiter&) = delete;
    Waiter& operator=(const Waiter&) = delete;

   private:
    MetadataGroup& group_;
  };
  bool has_waiters() const { return waiters_ > 0; }
  WriteHolds& holds() { return holds_; }
  LeaseRecalls& leases() { return leases_; }

 private:
  friend class CurrentState;
  Task<Result<metadata::Reply>> propose(Term asked_in, metadata::Operation operation,
                                        Premise premise);

  Finisher finisher_;
  Event stepped_;
  WriteHolds holds_;
  LeaseRecalls leases_{env_, *this};
  size_t waiters_ = 0;
};

// The answer of an entry that did nothing, and is to be tried again.
std::optional<metadata::Unfinished> unfinished_in(const Committed& committed);
bool is_referral(const Committed& committed);

}  // namespace dogfs::nodes
