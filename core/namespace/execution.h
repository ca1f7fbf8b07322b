#pragma once
// Runs commands and reads in a partitioned cluster: within this metadata group if possible, and
// otherwise as a transaction, on a view that adds rows read from other groups.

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

// Applies a command in a cluster with one group. Answers Unfinished if it would break a lease.
Response execute_unpartitioned(Tables& tables, const EntryContext& entry, const Command& command);

// Applies a command in this metadata group. May answer with a redirect, or Unfinished for a retry.
Response execute_in_group(Tables& tables, EntryContext entry, const Command& command);

// A dry run by the leader, before it proposes the command with this transaction. Returns nothing if
// all needed locks are held; `needed` then gets the part of the read sets that the entry uses.
std::optional<Conflict> dry_run_command(const StateMachine& machine, const Command& command,
                                        const Transaction& transaction,
                                        std::vector<ReadSet>* needed = nullptr);

// Runs `read` on a view that joins this metadata group's rows with the rows read from other groups.
std::optional<Conflict> read_jointly(const Tables& tables, const std::vector<ReadSet>& read_sets,
                                     const std::function<void(const StateMachine&)>& read,
                                     ReadPoint moment = {});

}  // namespace dogfs::metadata
