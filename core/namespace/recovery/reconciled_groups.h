#pragma once
// Makes groups that stopped at different moments agree again, for a forced recovery. Pure; it holds
// all rows of all metadata groups in memory several times.

#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <vector>

#include "core/namespace/partition/split.h"
#include "core/namespace/state_machine.h"
#include "core/namespace/store/tables.h"

namespace dogfs::metadata {

struct ReconciledGroups {
  // Each group keeps its slots, sessions and clocks, loses its locks, and gets a new incarnation.
  std::map<GroupId, Tables> groups;
  std::vector<std::string> changes;  // human-readable lines on the changes to names and files
};

// Splits a whole namespace into groups with these slots. The other arguments are split_tables'.
void split_among(Tables tables, std::span<const SlotRange> slots, uint64_t stripe_names,
                 const Stripes& stripes, std::map<GroupId, Tables>& out);

// kPrecondition: a metadata group is missing. kCorrupt: the result would break an invariant.
Result<ReconciledGroups> reconcile_groups(const std::map<GroupId, StateMachine>& groups);

}  // namespace dogfs::metadata
