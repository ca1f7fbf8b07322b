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
  SlotRange slots;  // the metadata group's slots when the lock set was planned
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

// The step that applies committed writes at a participant; kCorrupt there if its lock is gone.
UnlockRows step_to_install(const Tables& coordinator, const TransactionId& transaction,
                           CommittedWrites outcome);

// Erases the coordinator's commit record, once every participant has applied its writes.
struct ForgetDecision {
  TransactionId transaction;
  auto fields(this auto& self) { return std::tie(self.transaction); }
};

// Moves the slots from `at` on to a new metadata group. Answers Unfinished while locks are held.
struct SplitGroup {
  Slot at;
  uint64_t stripe_names = 0;  // directories with this many names are spread over slots; 0: never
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

// The order of the alternatives is part of the log's format.
using GroupStep = std::variant<LockRows, UnlockRows, ForgetDecision, SplitGroup, ConfirmSplit,
                               FollowRoot, SetAutomatic>;

StepGroup as_operation(const GroupStep& step);
Response apply(Tables& tables, const EntryContext& entry, const StepGroup& operation);

// Advances the group's logical clock, so that entries after `index` are ordered after `order`.
void raise_order(Tables& tables, LogIndex index, uint64_t order);

// The error for an old client that cannot route requests to metadata groups.
Error needs_route();

}  // namespace dogfs::metadata
