#pragma once
// Operations on the cluster itself: its birth, its servers and their states. Each checks everything
// and then writes, so that a refused one has written nothing. All are proposed by the leader, and
// do the same when applied twice.

#include <string_view>
#include <vector>

#include "core/namespace/api/commands.h"
#include "core/namespace/api/sizes.h"
#include "core/namespace/rules/entry_context.h"
#include "core/namespace/store/tables.h"

namespace dogfs::metadata {

// kPrecondition, for a person, when a chunk server comes with blank `directories` under a name that
// the cluster knows: its disk may merely not be mounted. For the leader, before it proposes a
// registration by nobody's word; it has to know all that is committed.
Result<> check_blank(const placement::ClusterMap& map, const RegisterNode& operation,
                     std::string_view directories);

// kExists, for a person, when these `directories` are those of another server than the one that has
// the name. For the leader, likewise.
Result<> check_owner(const placement::ClusterMap& map, const RegisterNode& operation,
                     std::string_view directories);

// Of the starts that a server said, and that are recorded: those directories which had been started
// from as often before, by another life, with what was counted then. They were restored from a
// copy.
std::vector<placement::DirectoryStart> restored(const placement::ClusterMap& map, NodeId id,
                                                const std::vector<placement::DirectoryStart>& said);

// kPrecondition when the build of this server does not understand the cluster version.
Result<> check_understands(const placement::Node& node, uint32_t version);

// The one that an operator sends, in a session.
Response apply(Tables& tables, const EntryContext& entry, const SetStrategy& operation);
Response apply(Tables& tables, const EntryContext& entry, const SetStandIns& operation);
Response apply(Tables& tables, const EntryContext& entry, const SetInlineBytes& operation);

Response apply(Tables& tables, const EntryContext& entry, const CreateCluster& operation);
Response apply(Tables& tables, const EntryContext& entry, const SetClusterVersion& operation);
Response apply(Tables& tables, const EntryContext& entry, const RegisterNode& operation);
Response apply(Tables& tables, const EntryContext& entry, const SetNodeState& operation);
Response apply(Tables& tables, const EntryContext& entry, const SetNodeSpace& operation);

}  // namespace dogfs::metadata
