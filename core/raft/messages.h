#pragma once
// The messages of one Raft group, as typed values. README.md draws who sends which and when; the
// wire form is core/proto/raft_codec.h.
//
// Every message has an envelope that names the group, the exact members at both ends (node and
// store id) and the sender's current term; always the sender's real term, also in a pre-vote, which
// asks about the term after it. Messages may be lost, repeated and reordered without harm.

#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "core/base/limits.h"
#include "core/raft/types.h"

namespace dogfs::raft {

struct Envelope {
  GroupId group;
  Member from;
  Member to;
  Term term;

  void describe(auto& fields) {
    fields(1, "group", group);
    fields(2, "from", from);
    fields(3, "to", to);
    fields(4, "term", term);
  }
  bool operator==(const Envelope&) const = default;
};

// RequestVote (figure 2). A pre-vote asks "would you vote for me in term + 1" and changes nothing
// at the receiver (thesis 9.6).
struct VoteRequest {
  bool pre_vote = false;
  bool transfer = false;  // the leader itself asked for this election: do not protect it
  LogPosition last = {};  // the candidate's last entry

  void describe(auto& fields) {
    fields(1, "pre_vote", pre_vote);
    fields(2, "transfer", transfer);
    fields(3, "last", last);
  }
  bool operator==(const VoteRequest&) const = default;
};

struct VoteReply {
  bool pre_vote = false;
  bool granted = false;

  void describe(auto& fields) {
    fields(1, "pre_vote", pre_vote);
    fields(2, "granted", granted);
  }
  bool operator==(const VoteReply&) const = default;
};

// AppendEntries. Without entries it is a heartbeat, and it then names the position after everything
// sent before, so that its refusal shows a lost append.
struct AppendRequest {
  LogPosition previous = {};
  std::vector<Entry> entries = {};  // consecutive from previous.index + 1
  LogIndex commit = {};             // the leader's; may lie beyond the entries
  ReadRound read_round = {};        // the newest leadership check; the reply echoes it
  // Only in heartbeats: the leader's tick, which the reply echoes, and the round trip that the
  // leader has measured to this follower, in ticks.
  uint64_t sent_at = 0;
  uint64_t round_trip = 0;
  bool overtakes = false;  // see overtaking_copy()

  void describe(auto& fields) {
    fields(1, "previous", previous);
    fields(2, "entries", entries, limits::kAppendEntriesMax);
    fields(3, "commit", commit);
    fields(4, "read_round", read_round);
    fields(5, "sent_at", sent_at);
    fields(6, "round_trip", round_trip);
    fields(7, "overtakes", overtakes);
  }
  bool operator==(const AppendRequest&) const = default;
};

// `match`: the follower holds, durably, the leader's log up to here (the leader of the envelope's
// term). It is valid in a rejection, too, and never beyond what this leader has verified.
struct AppendReply {
  // The request's `previous` is not in the follower's log. The leader tries again after the last
  // of its entries whose index and term are both at most those of `hint`: a whole term of
  // conflicting entries is skipped in one round trip (end of section 5.3).
  struct Rejection {
    LogIndex previous;
    LogPosition hint;

    void describe(auto& fields) {
      fields(1, "previous", previous);
      fields(2, "hint", hint);
    }
    bool operator==(const Rejection&) const = default;
  };

  LogIndex match = {};
  ReadRound read_round = {};
  std::optional<Rejection> rejection = {};
  bool short_of_space = false;  // the follower's disk is full; it lives on a reserve
  // Not 0: the follower has no state (DropState). It takes only a snapshot beyond this index.
  LogIndex snapshot_above = {};
  uint64_t sent_at = 0;    // of the heartbeat that this answers; 0: of none
  bool overtakes = false;  // this reply or its request; it does not say whether the logs meet

  void describe(auto& fields) {
    fields(1, "match", match);
    fields(2, "read_round", read_round);
    fields(3, "rejection", rejection);
    fields(4, "short_of_space", short_of_space);
    fields(5, "sent_at", sent_at);
    fields(6, "overtakes", overtakes);
    fields(85, "snapshot_above", snapshot_above);
  }
  bool operator==(const AppendReply&) const = default;
};

// Sent by a leader to the voter that is to succeed it: campaign at once (thesis 3.10).
struct TimeoutNow {
  void describe(auto&) {}
  bool operator==(const TimeoutNow&) const = default;
};

using Body = std::variant<VoteRequest, VoteReply, AppendRequest, AppendReply, TimeoutNow>;

struct Message {
  Envelope envelope;
  Body body;

  void describe(auto& fields) {
    fields(1, "envelope", envelope);
    fields.one_of("body", body);
  }
  bool operator==(const Message&) const = default;
};

// What travels in front of a snapshot's bytes, on a path of its own that the hosts keep (pieces,
// checksums, resumption). It is not a Message on purpose: the receiving core may only see it once
// every byte is durable there (Input SnapshotReceived).
struct SnapshotOffer {
  Envelope envelope;
  SnapshotMeta snapshot;

  void describe(auto& fields) {
    fields(1, "envelope", envelope);
    fields(2, "last", snapshot.last);
    fields(3, "configuration", snapshot.configuration);
  }
  bool operator==(const SnapshotOffer&) const = default;
};

// Of a heartbeat or its reply: a copy that a host may send past the appends under way, without
// causing any of them to be sent again. Nothing for other messages.
std::optional<Message> overtaking_copy(const Message& message);

// One line for people and golden scripts: "1->2 t3 append 4@2 +2 commit 4".
std::string describe(const Message& message);
// "voters 1/101 2/201 learners 3/301".
std::string describe(const Configuration& configuration);
// "4@2'payload'"; of a configuration, what it says.
std::string describe(const Entry& entry);

}  // namespace dogfs::raft
