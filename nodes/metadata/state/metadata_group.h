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
#include "nodes/metadata/raft/raft_host.h"
#include "nodes/metadata/state/lease_recalls.h"
#include "nodes/metadata/state/metadata_state.h"
#include "nodes/metadata/state/space_pressure.h"
#include "nodes/metadata/state/write_holds.h"

namespace dogfs::nodes {

class ClusterClock;
class MemoryGauge;

// Of the member of a group that is nearest to its limit.
enum class MemoryPressure : uint8_t {
  kNone,
  kHigh,  // small files are stored on chunk servers, and inline files are moved there
  kFull,  // clients can only read and remove
};

class MetadataGroup {
 public:
  MetadataGroup(Env& env, RaftHost& host, MetadataState& state);
  ~MetadataGroup();
  MetadataGroup(const MetadataGroup&) = delete;
  MetadataGroup& operator=(const MetadataGroup&) = delete;

  GroupId id() const { return host_.core().options().group; }
  RaftHost& host() { return host_; }
  const metadata::StateMachine& state() const { return state_.machine(); }

  // For one stretch of background work; take a new budget after each wait.
  metadata::RowBudget budget() const { return state_.budget(); }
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
  // What the leader knew when it chose an operation, and its entry cannot check. A transaction
  // takes time, so it asks again just before its deciding entry, and gives kPrecondition on false.
  using Premise = std::function<bool()>;
  // An operation of the leader itself. The operation's own refusal is an error here, too.
  // kNoSpace: the operation may add rows, and a member's memory is full.
  Task<Result<metadata::Reply>> propose(metadata::Operation operation, Premise premise = {});

  bool leading() const { return host_.leading(); }
  Term term() const { return host_.core().term(); }
  // Still the leader that it was: what was seen as that leader may be acted on.
  bool leads(Term term) const { return leading() && this->term() == term; }
  // It has applied an entry of the present term, and so all that earlier leaders acknowledged.
  bool is_current() const { return host_.core().log().term_at(host_.applied()) == term(); }
  // Waits until this server leads.
  Task<> leadership();
  void describe(Metrics& metrics) const;

  // --- Time and memory (README.md) ---

  // All groups of a server share these. Null: the machine's own clock counts, or no limit does.
  struct Gauges {
    ClusterClock* clock = nullptr;
    MemoryGauge* memory = nullptr;
  };
  Gauges& gauges() { return gauges_; }
  // The date of a log entry that is proposed now: ClusterTime::stamp.
  WallTime time() const;
  // ClusterTime::trusted. Nothing while other servers are being asked.
  std::optional<WallTime> trusted_time() const;
  MemoryPressure memory_pressure() const;
  SpacePressure& space_pressure() { return space_pressure_; }

  // --- Transactions (nodes/metadata/partition/README.md) ---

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
  Env& env_;
  RaftHost& host_;
  MetadataState& state_;
  Finisher finisher_;
  Gauges gauges_;
  Event stepped_;
  WriteHolds holds_;
  LeaseRecalls leases_{env_, *this};
  size_t waiters_ = 0;
  SpacePressure space_pressure_;
};

// The answer of an entry that did nothing, and is to be tried again.
std::optional<metadata::Unfinished> unfinished_in(const Committed& committed);
bool is_referral(const Committed& committed);

}  // namespace dogfs::nodes
