#pragma once
// How a command or a read runs in a partitioned cluster: in this group alone if that is possible,
// and otherwise on a JointView, with the read sets of a transaction.

#include <functional>
#include <optional>
#include <vector>

#include "core/namespace/api/commands.h"
#include "core/namespace/partition/read_set.h"
#include "core/namespace/rules/entry_context.h"

namespace dogfs::metadata {

class StateMachine;

// Checks the command's preconditions and applies its operation to the given tables.
Response execute_command(Tables& tables, const EntryContext& entry, const Command& command);

// Applies the log entry of a command. It may also answer Elsewhere or Unfinished.
Response execute_in_group(Tables& tables, EntryContext entry, const Command& command);

// A dry run by the leader, before it proposes the command with this transaction. Returns nothing if
// all needed locks are held; `needed` then gets the part of the read sets that the entry uses.
std::optional<Conflict> dry_run_command(const StateMachine& machine, const Command& command,
                                        const Transaction& transaction,
                                        std::vector<ReadSet>* needed = nullptr);

// Runs `read` on a view of this group's rows and the read sets.
std::optional<Conflict> read_jointly(const Tables& tables, const std::vector<ReadSet>& read_sets,
                                     const std::function<void(const StateMachine&)>& read,
                                     ReadPoint moment = {});

}  // namespace dogfs::metadata
