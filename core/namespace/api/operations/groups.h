#pragma once
// The parts of commands, queries and answers that only a partitioned cluster has
// (partition/README.md). Plain values.

#include <cstdint>
#include <string>
#include <vector>

#include "core/base/ids.h"
#include "core/base/limits.h"
#include "core/namespace/api/recalled_range.h"

namespace dogfs::metadata {

// How a client addresses a request. A partitioned cluster refuses a request without a route.
struct Route {
  // After this many referrals, the group that has the request executes it as a transaction.
  static constexpr uint32_t kReferralsMax = 4;

  GroupId group;
  LogIndex seen;  // an index of that group from before the request was first sent
  uint32_t referrals = 0;
  // Set in a command while an old request holds back `acknowledged_below`: the requests in this
  // group of which a copy may still arrive, ascending. The answers to all other requests before the
  // last of these may be forgotten.
  std::vector<uint64_t> unsettled = {};
  void describe(auto& fields) {
    fields(1, "group", group);
    fields(2, "seen", seen);
    fields(3, "referrals", referrals);
    fields(50, "unsettled", unsettled, limits::kKeptAnswersMax);
  }
  bool operator==(const Route&) const = default;
};

// A referral: the group of `slot` has the rows. Nothing was done. The rest is a hint for later
// requests: the first `depth` names of the path lead to `directory`, whose names are in the slots
// from `first` to `last`.
struct Elsewhere {
  uint32_t slot = 0;
  InodeId directory;  // 0: there is no hint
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

// A referral as the answer to a query.
struct Referral {
  Elsewhere to;
  void describe(auto& fields) { fields(1, "to", to); }
  bool operator==(const Referral&) const = default;
};

// The entry did nothing, and no session remembers it. The leader retries the command or starts a
// transaction, so no client sees this answer.
struct Unfinished {
  bool locked = false;  // true: a needed row is locked; false: the command needs a transaction
  std::vector<RecalledRange> unread = {};  // ranges that the leader must read for the command
  void describe(auto& fields) {
    fields(1, "locked", locked);
    fields(2, "unread", unread, kRecalledRangesMax);
  }
  bool operator==(const Unfinished&) const = default;
};

// A step of a transaction or of a split, encoded like a row (partition/steps.h).
struct StepGroup {
  std::string step;
  void describe(auto& fields) { fields(1, "step", step, limits::kProposalBytesMax); }
  bool operator==(const StepGroup&) const = default;
};

}  // namespace dogfs::metadata
