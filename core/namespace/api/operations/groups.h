#pragma once
// The parts of commands, queries and answers that only a partitioned cluster has
// (partition/README.md). Plain values.

#include <cstdint>
#include <string>
#include <vector>

#include "core/base/ids.h"
#include "core/base/limits.h"
#include "core/namespace/api/posix/directory_leases.h"
#include "core/namespace/api/recalled_range.h"

namespace dogfs::metadata {

// The metadata group that a request is meant for. A partitioned cluster requires it.
struct Route {
  // After this many redirects between metadata groups, a request runs as a cross-group transaction.
  static constexpr uint32_t kReferralsMax = 4;

  GroupId group;
  LogIndex seen;  // a log index that `group` had reached before the request was first sent
  uint32_t referrals = 0;
  // The client's requests to this group that may still be retransmitted, ascending. The group may
  // forget its cached answers to all other requests before the last of these. Set only while an old
  // request holds back Command::acknowledged_below.
  std::vector<uint64_t> unsettled = {};
  void describe(auto& fields) {
    fields(1, "group", group);
    fields(2, "seen", seen);
    fields(3, "referrals", referrals);
    fields(50, "unsettled", unsettled, limits::kKeptAnswersMax);
  }
  bool operator==(const Route&) const = default;
};

// A redirect to the metadata group that owns `slot`; the request was not executed. The other fields
// are a routing hint: the first `depth` names of the path lead to `directory`, whose entries are in
// the slots from `first` to `last`.
struct Elsewhere {
  uint32_t slot = 0;
  InodeId directory;  // the directory that the routing hint describes; 0: no hint
  uint32_t depth = 0;
  uint32_t first = 0;
  uint32_t last = 0;
  void describe(auto& fields) {
    fields(1, "slot", slot);
    fields(2, "directory", directory);
    fields(3, "depth", depth);
    fields(4, "first", first);
    fields(5, "last", last);
  }
  bool operator==(const Elsewhere&) const = default;
};

// The answer to a query that must be sent to another metadata group.
struct Referral {
  Elsewhere to;
  void describe(auto& fields) { fields(1, "to", to); }
  bool operator==(const Referral&) const = default;
};

// The result of a command that could not run yet and changed nothing. It is not cached, and no
// client sees it: the leader retries the command or starts a transaction.
struct Unfinished {
  bool locked = false;  // true: a needed row is locked; false: the command needs a transaction
  std::vector<RecalledRange> unread = {};  // ranges that the leader must read for the command
  std::vector<RecalledLease> leased = {};  // leases that the leader must recall first
  void describe(auto& fields) {
    fields(1, "locked", locked);
    fields(2, "unread", unread, kRecalledRangesMax);
    fields(90, "leased", leased, kRecallsMax);
  }
  bool operator==(const Unfinished&) const = default;
};

// An encoded step of a cross-group transaction or of a group's split (partition/steps.h).
struct StepGroup {
  std::string step;
  void describe(auto& fields) { fields(1, "step", step, limits::kProposalBytesMax); }
  bool operator==(const StepGroup&) const = default;
};

}  // namespace dogfs::metadata
