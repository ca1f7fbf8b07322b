#include "sim/check/groups/merged_history.h"

#include <algorithm>
#include <map>
#include <set>

#include "core/namespace/api/slots.h"
#include "sim/check/command_origin.h"

namespace dogfs::sim {
namespace {

// Returns the operation's index in the merged log. A refused change is placed like a read.
LogIndex merged_position(const Operation& operation, const MergedLog& log, Violations& violations) {
  const GroupId group = metadata::group_of_position(operation.position);
  const LogIndex index = metadata::index_at(operation.position);
  const auto entry = log.merged(operation.position);
  if (!entry) {
    violations.add({.oracle = Oracle::kLinearizability, .when = operation.ended},
                   "group {} has no entry {}: {}", group, index, describe(operation));
    return {};
  }
  if (changes(operation.act) && operation.outcome == Outcome::kDone) return *entry;
  const LogIndex position = std::max(*entry, log.reached_before(operation.began));
  const auto next = log.merged(operation.position.next());
  if (next && *next <= position)
    violations.add({.oracle = Oracle::kLinearizability, .when = operation.ended},
                   "group {} answered from index {}, and had committed more before: {}", group,
                   index, describe(operation));
  return position;
}

void check_applied_once(const History& history, const MergedLog& log, Violations& violations) {
  std::map<RequestName, const CommittedCommand*> applied;
  for (const CommittedCommand& committed : log.commands())
    if (committed.response && changes_the_tree(committed.command.operation) &&
        !is_early_copy_step(committed))
      applied.try_emplace({committed.command.client, committed.command.request}, &committed);
  for (const Operation& operation : history.operations()) {
    std::set<LogIndex> entries;
    for (const RequestName& request : operation.requests) {
      const auto found = applied.find(request);
      if (found != applied.end() && came_of(operation, found->second->command))
        entries.insert(found->second->position);
    }
    if (entries.size() > 1)
      violations.add({.oracle = Oracle::kExactlyOnce, .when = operation.ended},
                     "applied at {} and again at {}: {}", *entries.begin(), *entries.rbegin(),
                     describe(operation));
  }
}

}  // namespace

History merge_history(History history, const MergedLog& log, Violations& violations) {
  if (!log.partitioned()) return history;
  for (size_t i = 0; i < history.operations().size(); ++i)
    if (Operation& operation = history.at(i); operation.position)
      operation.position = merged_position(operation, log, violations);
  check_applied_once(history, log, violations);
  return history;
}

}  // namespace dogfs::sim
