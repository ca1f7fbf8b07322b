#pragma once
// RaftHost: performs what a raft::Core decides. It gives the core its ticks and messages, makes its
// records durable in the node's write-ahead log, sends its messages, applies what is committed to
// the ReplicatedState, writes and installs snapshots, and pairs proposals and reads with their
// outcomes. The obligations it meets are listed in core/raft/README.md.
//
// Owned by HostedGroups, one per group; the log, the snapshots, the peers and the state outlive it.
// One thread. Every step of the core and what follows from it in memory happens at once, without
// waiting; only the disk and snapshot transfer wait, in tasks of run(). What is proposed and asked
// within one turn of the event loop goes into one step, and so into one append for each follower,
// one sync and one round of the leadership check.
//
// After a failed write or sync, or an entry that this build cannot read, run() ends with the error
// and the node must stop: what it had acknowledged is safe, what it had not is unknown.

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>

#include "core/base/buffer.h"
#include "core/base/error.h"
#include "core/env/event.h"
#include "core/raft/core.h"
#include "core/wal/snapshot_file.h"
#include "core/wal/wal.h"
#include "nodes/metadata/raft/raft_observer.h"
#include "nodes/metadata/raft/raft_peers.h"
#include "nodes/metadata/raft/replicated_state.h"
#include "nodes/metadata/raft/round_trips.h"

namespace dogfs {
class Nursery;
}  // namespace dogfs

namespace dogfs::nodes {

// A refusal of the core for whoever asked.
Error error_of(raft::Refusal reason, const raft::Member& leader);

struct RaftHostOptions {
  raft::Options raft;
  // With the core's ten to twenty ticks: a leader is missed after 200 to 400 ms of silence, ten
  // heartbeats or more. Nothing that a heartbeat waits for takes as long: not the disk, nor a turn
  // of the event loop. Slow links lengthen the wait (core/raft/README.md, "Timeouts").
  Duration tick = std::chrono::milliseconds(20);
  // Of log since the last snapshot, at least; a large state asks for more. Up to half as much again
  // is drawn each time: members that apply the same log do not all write at the same moment.
  uint64_t snapshot_after_bytes = 16 * limits::kMiB;
};

// What the host uses and does not own.
struct RaftHostParts {
  wal::Wal& wal;
  wal::SnapshotPlace snapshots;
  RaftPeers& peers;
  ReplicatedState& state;
  metadata::RaftObserver* observer;  // may be null
  // Takes a part that splits off, and the position and members that it begins with. An error stops
  // the group.
  std::function<Result<void>(ReplicatedState::Split, raft::SnapshotMeta)> split;
};

// An answer of the state machine, and the index at which it was given.
struct Committed {
  LogIndex index;
  Buffer reply;
};

class RaftHost {
 public:
  RaftHost(Env& env, RaftHostOptions options, const RaftHostParts& parts,
           raft::Recovered recovered);
  ~RaftHost();
  RaftHost(const RaftHost&) = delete;
  RaftHost& operator=(const RaftHost&) = delete;

  // Loads the newest snapshot. A blank group has none.
  Task<Result<void>> load();
  // After load(): from now on the host takes messages and ticks.
  void start();
  // After start(): writes and sends for the group, until it fails or is cancelled.
  Task<Result<void>> run();
  // Gives the core the ticks that are due. To be called at next_tick(), or within a tick of it.
  void tick(Instant now);
  Instant next_tick() const { return next_tick_; }

  // The group has split off with this state. Unless the log has the state already, it becomes the
  // first snapshot.
  void inherit(std::unique_ptr<ReplicatedState> state, raft::SnapshotMeta birth);
  bool inheriting() const { return inheritance_.has_value(); }

  // The group has moved away. Unless a leader was heard within `quiet`, the state leaves the memory
  // and the host takes no part, as if it were paused. A leader's message, or wake(), brings the
  // state back from the disk.
  // `absent_at`: a committed index at which the group does not have this member, or 0. If the log
  // ends at or before it, a later call replaces the snapshot by a tombstone (README.md). Then only
  // a leader's snapshot brings the state back.
  void hibernate(Duration quiet, LogIndex absent_at);
  void wake();
  bool hibernating() const {
    return hibernation_ != Hibernation::kAwake && hibernation_ != Hibernation::kWanted;
  }
  bool has_dropped_state() const {
    return hibernation_ == Hibernation::kDropping || hibernation_ == Hibernation::kDropped;
  }

  // Of the entries that no snapshot covers.
  uint64_t log_bytes_needed() const;
  // Writes those entries again, and then releases all older records of the write-ahead log.
  void rewrite_log();
  // Frees the memory of applied entries, and writes a snapshot if necessary. Up to `kept_bytes`
  // stay on either side of the snapshot. Does less while the disk is full or a split is
  // unconfirmed.
  void shorten_log(uint64_t kept_bytes);
  // Writes the newest snapshot file again, unless the group hibernates with its state in that file.
  void replace_snapshot();
  // Whether a snapshot that one of those two calls asked for is still to be written.
  bool owes_snapshot() const { return tail_bytes_wanted_ || newest_is_spoiled_; }
  const wal::SnapshotPlace& snapshot_place() const { return parts_.snapshots; }

  // Replicates a command and gives the state machine's answer to it. kNotLeader and kUnavailable:
  // surely not applied. kUnknown: it may be applied, or have been. Waits as long as that takes;
  // whoever has a deadline cancels, and then the outcome is unknown.
  Task<Result<Committed>> propose(Buffer command);
  // The same without a coroutine: `then` is called with the outcome, later, from within a step. It
  // must not wait nor call this host. A host that is destroyed drops it.
  using ProposalThen = std::move_only_function<void(Result<Committed>)>;
  void propose(Buffer command, ProposalThen then);

  // Begins another membership (core/raft/membership.h); the answer comes when the first entry of
  // the change is committed, the rest follows by itself. As propose, and kPrecondition, kExists:
  // refused, nothing has changed. kUnavailable, too, until a split is confirmed.
  Task<Result<Committed>> change_membership(raft::Membership wanted);

  // When this returns, the state holds everything that was acknowledged before the call, up to the
  // index given. kNotLeader, kUnavailable.
  Task<Result<LogIndex>> read_barrier();
  using ReadThen = std::move_only_function<void(Result<LogIndex>)>;
  void read_barrier(ReadThen then);

  // A message of this group from the network.
  void receive(raft::Message message);
  // A piece of a snapshot file that a leader sends. Gives the offset to go on from: where this
  // server has got to, or file_bytes when all of it is durable and installed (or not needed).
  Task<Result<uint64_t>> receive_snapshot_piece(RaftPeers::Piece piece);

  // Of a snapshot that is being sent to this member; bytes 0: none is.
  struct Sending {
    raft::Member to;
    uint64_t sent = 0;
    uint64_t bytes = 0;
  };
  const Sending& sending() const { return sending_; }
  // Takes part: what was on the disk is loaded.
  bool started() const { return started_; }

  const raft::Core& core() const { return *core_; }
  const ReplicatedState& state() const { return parts_.state; }
  // As far as it knows.
  bool is_member() const {
    return !hibernating() && core_->configuration().contains(core_->self());
  }
  bool leading() const { return core_->role() == raft::Role::kLeader; }
  // Tells the observer that this server sends a request in the name of the leader of `term`.
  void note_acting_for(Term term) const {
    if (parts_.observer != nullptr) parts_.observer->acts_for(*core_, term);
  }
  LogIndex applied() const { return applied_; }
  // Notified when role, term or leader changed.
  Event& role_changed() { return role_changed_; }
  void transfer_leadership(const raft::Member& to) { step(raft::TransferLeadership{to}); }
  // The limit of a wait for other metadata servers: `least`, or so many round trips to the
  // farthest.
  Duration stretched(Duration least, int round_trips) const;
  // How long a proposal or a read has waited for the quorum, by a sample since the last call.
  Duration take_quorum_wait();
  // How long this group's records take to become durable; 0 if none were written lately.
  Duration sync_time() const;
  void note_slow_handover() const {
    if (parts_.observer != nullptr) parts_.observer->hands_over_as_slow();
  }

 private:
  template <class T>
  struct Outcome {
    explicit Outcome(Env& env) : done(env) {}
    void settle(Result<T> value) {
      result.emplace(std::move(value));
      done.set();
    }
    std::optional<Result<T>> result;
    Event done;
  };
  struct Proposed {
    raft::ProposalId id;
    ProposalThen then;
  };
  struct AcceptedProposal {
    raft::LogPosition position;
    ProposalThen then;
  };
  struct Incoming;
  // A piece of a snapshot that arrived, and what its sender is told.
  struct Arrival {
    Arrival(Env& env, RaftPeers::Piece p) : piece(std::move(p)), next(env) {}
    RaftPeers::Piece piece;
    Outcome<uint64_t> next;
  };

  struct Inheritance {
    std::unique_ptr<ReplicatedState> state;
    raft::SnapshotMeta birth;
  };

  Task<> drive(Nursery& children);
  void report_space();
  void report_links();
  Task<> request_loop();
  Task<> persist_loop();
  Task<> snapshot_loop();
  Task<> send_snapshots_loop();
  Task<Result<void>> send_snapshot(raft::SnapshotOffer offer);
  template <class T>
  Result<T> own(LogIndex index, Result<T> read);
  template <class T>
  Task<> let_go(T unwanted);
  bool snapshot_is_due() const;
  void draw_snapshot_delay();
  Task<Result<void>> write_snapshot();
  Task<> forget(std::deque<raft::Entry> entries);
  Task<Result<std::shared_ptr<ReplicatedState::Restoring>>> read_state(wal::SnapshotFile& file);
  Task<Result<void>> write_pieces(std::shared_ptr<ReplicatedState::Frozen> frozen, LogIndex index,
                                  std::string head);
  // The position of the first of the records.
  Task<Result<wal::Lsn>> make_durable(std::vector<std::string> records);
  Task<Result<void>> persist_waiting();
  Task<Result<void>> forget_before(LogIndex snapshot, wal::Lsn record);
  Task<> take_piece();
  Task<Result<uint64_t>> write_piece(RaftPeers::Piece piece);
  Task<Result<void>> begin_incoming(RaftPeers::Piece piece);
  Task<Result<void>> take_inheritance();
  Task<Result<void>> change_rest();
  void drop_state(LogIndex absent_at);
  Task<Result<void>> write_tombstone();
  void outdate_snapshot(LogIndex above);
  Task<Result<void>> install_incoming();
  Task<Result<void>> install(LogIndex index, raft::Input announcement);

  void step_requests();
  void end_timed_round();
  void give_due_ticks(Instant now);
  void step(raft::Input input);
  void advance(raft::Input input);
  void perform(raft::Output output);
  void restore(const raft::SnapshotMeta& snapshot);
  void apply(const raft::Entry& entry);
  void give_up_overwritten();
  void settle_proposal(const raft::Entry& entry, Buffer reply);
  void settle_proposed(const raft::Output& output);
  void settle_refused_reads(const raft::Output& output);
  void settle_reads(const std::vector<raft::ReadReady>& reads);
  void fail_with(Error error);

  Env& env_;
  const RaftHostOptions options_;
  RaftHostParts parts_;
  std::optional<raft::Core> core_;
  Instant next_tick_ = {};
  LogIndex applied_;

  // The batches in the log that hold entries, with the highest of each: which of them go when a
  // snapshot stands for it.
  struct Written {
    LogIndex last;
    wal::Lsn first;
  };
  std::deque<Written> written_;
  raft::HardState hard_state_;  // the last one given to the log
  std::deque<raft::PersistRequest> to_persist_;
  Event persist_wanted_;
  enum class Rewrite : uint8_t { kNone, kWanted, kUnderWay };
  Rewrite rewrite_ = Rewrite::kNone;
  std::deque<raft::SnapshotOffer> snapshots_to_send_;
  Event send_wanted_;
  Sending sending_;
  uint64_t log_bytes_ = 0;             // applied since the last snapshot
  uint64_t uncovered_bytes_ = 0;       // the same, since the last snapshot that became durable
  uint64_t snapshot_bytes_ = 0;        // size of the last snapshot
  uint64_t snapshot_delay_ = 0;        // in 1/1024 of the log after which the next one is due
  bool newest_is_spoiled_ = false;     // the newest snapshot file: to be written anew
  Instant snapshot_ended_at_ = {};     // the latest attempt to write one
  std::deque<raft::Entry> forgotten_;  // of the log, by the latest step
  Event snapshot_wanted_;
  std::optional<uint64_t> tail_bytes_wanted_;               // set: shorten_log() wants a snapshot
  Instant may_shorten_from_ = Instant::min();               // after a snapshot has failed
  std::shared_ptr<Arrival> arrival_;                        // a piece that snapshot_loop() takes
  std::unique_ptr<Incoming> incoming_;                      // a snapshot being received
  std::shared_ptr<ReplicatedState::Restoring> installing_;  // complete, for Output::restore
  uint64_t installing_bytes_ = 0;                           // of its file
  std::optional<Inheritance> inheritance_;                  // that snapshot_loop() takes

  uint64_t next_id_ = 1;
  raft::Propose to_propose_;               // in the next step
  std::vector<Proposed> proposed_;         // who waits for them, in their order
  std::vector<ReadThen> to_read_;          // in the next step
  Event requests_wanted_;                  // one of both is not empty
  std::deque<AcceptedProposal> accepted_;  // by index
  std::map<raft::ReadId, std::vector<ReadThen>> reads_;
  struct TimedRound {
    Instant began;
    LogIndex last;           // the round ends when this entry is committed,
    raft::ReadId next_read;  // and the reads before this one are answered
  };
  std::optional<TimedRound> timed_round_;
  Duration quorum_wait_{};
  Instant may_defer_from_ = Instant::min();  // README.md, "Lone entries"
  Instant sync_began_ = kNever;              // of the write under way
  Instant synced_at_ = {};
  Duration sync_took_{};
  Event role_changed_;
  Event failed_;
  std::optional<Error> failure_;
  enum class Hibernation : uint8_t { kAwake, kWanted, kHibernating, kWaking, kDropping, kDropped };
  Hibernation hibernation_ = Hibernation::kAwake;
  Instant needed_at_ = {};          // by a leader, last
  uint64_t measurements_seen_ = 0;  // of the peers
  bool started_ = false;
  bool short_of_space_ = false;  // as the core knows
};

}  // namespace dogfs::nodes
