#pragma once
// Operations on the cluster itself: its creation, its servers and their states. Each checks
// everything and then writes, so that a refused operation has written nothing. All are proposed by
// the leader, and are idempotent.

#include <string_view>
#include <vector>

#include "core/namespace/api/commands.h"
#include "core/namespace/api/sizes.h"
#include "core/namespace/rules/entry_context.h"
#include "core/namespace/store/tables.h"

namespace dogfs::metadata {

// Fails with kPrecondition if a chunk server registers blank `directories` under a known name: its
// disk may just be unmounted. The leader calls this before it proposes a registration that no
// operator has confirmed, and must have applied all committed entries.
Result<> check_blank(const placement::ClusterMap& map, const RegisterNode& operation,
                     std::string_view directories);

// Fails with kExists if `directories` belong to a server other than the server with this name. The
// leader calls this before it proposes a registration.
Result<> check_owner(const placement::ClusterMap& map, const RegisterNode& operation,
                     std::string_view directories);

// Returns the data directories that were restored from a copy, with their recorded start counts.
// For these, another run of the server has already reached the start count reported in `said`.
std::vector<placement::DirectoryStart> restored(const placement::ClusterMap& map, NodeId id,
                                                const std::vector<placement::DirectoryStart>& said);

// kPrecondition when the build of this server does not understand the cluster version.
Result<> check_understands(const placement::Node& node, uint32_t version);

// Sent by an operator in a client session, not proposed by the leader.
Response apply(Tables& tables, const EntryContext& entry, const SetStrategy& operation);
Response apply(Tables& tables, const EntryContext& entry, const SetStandIns& operation);
Response apply(Tables& tables, const EntryContext& entry, const SetInlineBytes& operation);

Response apply(Tables& tables, const EntryContext& entry, const CreateCluster& operation);
Response apply(Tables& tables, const EntryContext& entry, const SetClusterVersion& operation);
Response apply(Tables& tables, const EntryContext& entry, const RegisterNode& operation);
Response apply(Tables& tables, const EntryContext& entry, const SetNodeState& operation);
Response apply(Tables& tables, const EntryContext& entry, const SetNodeSpace& operation);

}  // namespace dogfs::metadata
