#pragma once
// The log entries that only the leaders of groups propose: the steps of a transaction at a
// participant, and those of a split. Each is the content of a StepGroup, and is idempotent.

#include <string>
#include <tuple>
#include <variant>
#include <vector>

#include "core/namespace/api/commands.h"
#include "core/namespace/rules/entry_context.h"
#include "core/namespace/store/groups/group_rows.h"

namespace dogfs::metadata {

class Tables;

// Adds to the locks of a transaction. Answers Unfinished if another transaction's locks conflict.
struct LockRows {
  TransactionId transaction;
  SlotRange slots;  // the group's slots when the lock set was planned
  LockSet claim;
  auto fields(this auto& self) { return std::tie(self.transaction, self.slots, self.claim); }
};

// Releases the locks of a transaction, after installing the writes of its outcome, if it has any.
struct UnlockRows {
  TransactionId transaction;
  std::optional<CommittedWrites> outcome = {};
  Appended<uint64_t> stamp_clock = {};  // the coordinator's clock for trash names
  auto fields(this auto& self) {
    return std::tie(self.transaction, self.outcome, self.stamp_clock);
  }
};

// The step that installs an outcome. The participant answers kCorrupt if it has dropped its lock.
UnlockRows step_to_install(const Tables& coordinator, const TransactionId& transaction,
                           CommittedWrites outcome);

// Erases the coordinator's decision, once every participant has its outcome.
struct ForgetDecision {
  TransactionId transaction;
  auto fields(this auto& self) { return std::tie(self.transaction); }
};

// The slots from `at` on become a group of their own. Unfinished: a transaction has locks here.
struct SplitGroup {
  Slot at;
  uint64_t stripe_names = 0;  // a directory with at least this many names is striped; 0: none is
  auto fields(this auto& self) { return std::tie(self.at, self.stripe_names); }
};

struct ConfirmSplit {
  GroupId group;
  auto fields(this auto& self) { return std::tie(self.group); }
};

// Copies changes from the root group: rows of servers, and the incarnation.
struct FollowRoot {
  Incarnation incarnation;
  std::vector<std::string> nodes;
  auto fields(this auto& self) { return std::tie(self.incarnation, self.nodes); }
};

struct SetAutomatic {
  bool on = false;
  auto fields(this auto& self) { return std::tie(self.on); }
};

// The order is part of the log's format.
using GroupStep = std::variant<LockRows, UnlockRows, ForgetDecision, SplitGroup, ConfirmSplit,
                               FollowRoot, SetAutomatic>;

StepGroup as_operation(const GroupStep& step);
Response apply(Tables& tables, const EntryContext& entry, const StepGroup& operation);

// Ensures that the entries after `index` get a higher order than `order` (GroupRow::order_offset).
void raise_order(Tables& tables, LogIndex index, uint64_t order);

// The answer to a client of a release that knows no groups.
Error needs_route();

}  // namespace dogfs::metadata
