#pragma once
// The rows that say whom the cluster trusts. The state machine only stores them: the leader decides
// each change with core/trust, and the entry applies only if nothing changed in between. They are
// not exported, because they belong to the servers and not to the files.

#include <map>
#include <string>

#include "core/namespace/api/commands.h"
#include "core/namespace/rules/entry_context.h"

namespace dogfs::metadata {

class Tables;

Response apply(Tables& tables, const EntryContext& entry, const ChangeTrust& operation);

// The number of changes to the trust rows so far.
uint64_t trust_version(const Tables& tables);
std::map<std::string, std::string> trust_rows(const Tables& tables);

}  // namespace dogfs::metadata
