#pragma once
// An append log of two replicas can be sealed while one replica is away. Before cluster version 19,
// FixAppend forgets that replica, unless it is named as a holder and was judged lost before. So the
// leader proposes that verdict first, and then names both replicas. The row ends as in version 19:
// readers turn to the absent replica last. Pure.

#include <optional>

#include "core/namespace/api/commands.h"
#include "core/namespace/store/tables.h"

namespace dogfs::nodes {

// Nothing unless `operation` is a FixAppend that would forget a replica.
std::optional<metadata::JudgeShards> verdict_on_absent_replica(
    const metadata::Tables& tables, const metadata::Operation& operation);

// Only after the verdict has been applied. Otherwise the absent replica would count as durable.
void name_both_replicas(metadata::FixAppend& fix);

}  // namespace dogfs::nodes
