#include "core/rpc/method.h"

#include <algorithm>
#include <array>

namespace dogfs::rpc {
namespace {

using enum trust::Role;
using trust::Roles;

constexpr Roles kServers = kMetadata | kChunk;
constexpr Roles kOperators = kAdmin | kGateway;  // the console is an operator's tool
constexpr Roles kKnown = kServers | kOperators | kUser;
// The handler judges a stranger: by a capability or a token. At a metadata server it names the
// leader, who alone knows the newest users.
constexpr Roles kAnyKey = kKnown | kStranger;
constexpr Roles kNewcomers = kServers | kStranger | kNobody;  // a token makes up for a revoked key
constexpr Roles kBlockUsers = kChunk | kOperators | kStranger;
// A stranger is told that its key is no root key, and nothing else.
constexpr Roles kRootKeyUsers = kOperators | kMetadata | kStranger;

// clang-format off
constexpr auto kRules = std::to_array<MethodRule>({
    {Method::kRaftMessages,       "raft_messages",        kMetadata, kMetadata},
    {Method::kRaftSnapshotPiece,  "raft_snapshot_piece",  kMetadata, kMetadata},
    {Method::kRaftProbe,          "raft_probe",           kMetadata, kMetadata},
    {Method::kMetadataExecute,    "metadata_execute",     kMetadata, kAnyKey},
    {Method::kMetadataQuery,      "metadata_query",       kMetadata, kAnyKey},
    {Method::kMetadataStatus,     "metadata_status",      kMetadata, kKnown},
    {Method::kMetadataExport,     "metadata_export",      kMetadata, kAdmin},
    {Method::kMetadataStaleQuery, "metadata_stale_query", kMetadata, kOperators},
    {Method::kFindLeader,         "find_leader",          kMetadata, kAnyKey},
    {Method::kRelay,              "relay",                kMetadata, kAnyKey},
    {Method::kRelayed,            "relayed",              kMetadata, kMetadata},
    {Method::kRenewCapability,    "renew_capability",     kMetadata, kAnyKey},
    {Method::kSpaceOutlook,       "space_outlook",        kMetadata, kKnown},
    {Method::kShardBegin,         "shard_begin",          kChunk,    kBlockUsers},
    {Method::kShardWrite,         "shard_write",          kChunk,    kBlockUsers},
    {Method::kShardFinish,        "shard_finish",         kChunk,    kBlockUsers},
    {Method::kShardAbort,         "shard_abort",          kChunk,    kBlockUsers},
    {Method::kShardRead,          "shard_read",           kChunk,    kBlockUsers | kMetadata},
    {Method::kShardStat,          "shard_stat",           kChunk,    kBlockUsers},
    {Method::kShardDelete,        "shard_delete",         kChunk,    {}},
    {Method::kBlockRebuild,       "block_rebuild",        kChunk,    kStranger},
    {Method::kDrainDisk,          "drain_disk",           kChunk,    kOperators},
    {Method::kChunkStatus,        "chunk_status",         kChunk,    kOperators},
    {Method::kChunkPing,          "chunk_ping",           kChunk,    kChunk},
    {Method::kAppendRecord,       "append_record",        kChunk,    kBlockUsers},
    {Method::kAppendLength,       "append_length",        kChunk,    kBlockUsers},
    {Method::kAppendStore,        "append_store",         kChunk,    kChunk},
    {Method::kAppendSeal,         "append_seal",          kChunk,    kChunk | kOperators},
    {Method::kAppendCatchUp,      "append_catch_up",      kChunk,    kChunk | kOperators},
    {Method::kAppendEntries,      "append_entries",       kChunk,    kChunk},
    {Method::kAppendRequests,     "append_requests",      kChunk,    kChunk},
    {Method::kAppendClose,        "append_close",         kChunk,    kStranger},
    {Method::kRegisterNode,       "register_node",        kMetadata, kChunk},
    {Method::kHeartbeat,          "heartbeat",            kMetadata, kChunk},
    {Method::kShardReport,        "shard_report",         kMetadata, kChunk},
    {Method::kJoinGroup,          "join_group",           kMetadata, kMetadata},
    {Method::kChangeGroup,        "change_group",         kMetadata, kAdmin},
    {Method::kTransferLeadership, "transfer_leadership",  kMetadata, kAdmin},
    {Method::kRaiseVersion,       "raise_version",        kMetadata, kAdmin},
    {Method::kChangeServers,      "change_servers",       kMetadata, kOperators},
    {Method::kChangeGroups,       "change_groups",        kMetadata, kOperators},
    {Method::kCallGroup,          "call_group",           kMetadata, kMetadata},
    {Method::kEnrol,              "enrol",                kMetadata, kNewcomers},
    {Method::kFetchTrust,         "fetch_trust",          kMetadata, kServers},
    {Method::kChangeTrust,        "change_trust",         kMetadata, kOperators},
    {Method::kChangeRootKey,      "change_root_key",      kMetadata, kRootKeyUsers},
    {Method::kCertifyGateway,     "certify_gateway",      kMetadata, kGateway},
    {Method::kHttpsAuthorities,   "https_authorities",    kMetadata, kKnown},
    {Method::kKeyUses,            "key_uses",             kMetadata, kMetadata | kOperators},
    {Method::kChunkCall,          "chunk_call",           kMetadata, kChunk},
    {Method::kMetrics,            "metrics",              kServers,  kOperators},
    {Method::kLogs,               "logs",                 kServers,  kOperators},
    {Method::kKeepLogs,           "keep_logs",            kServers,  kGateway},
    {Method::kEcho,               "echo",                 kServers,  kAnyKey},
    {Method::kReadClock,          "read_clock",           kServers,  kMetadata},
    {Method::kClusterTime,        "cluster_time",         kMetadata, kKnown},
    {Method::kAcceptTime,         "accept_time",          kMetadata, kAdmin},
    {Method::kShardLate,          "shard_late",           kChunk,    kBlockUsers},
});
// clang-format on
static_assert(std::ranges::is_sorted(kRules, {}, &MethodRule::method));

}  // namespace

std::span<const MethodRule> method_rules() { return kRules; }

const MethodRule* rule_of(Method method) {
  const auto* const rule = std::ranges::lower_bound(kRules, method, {}, &MethodRule::method);
  return rule != kRules.end() && rule->method == method ? rule : nullptr;
}

bool may_call(trust::Role caller, Method method) {
  if (caller == kUnchecked) return true;
  const MethodRule* const rule = rule_of(method);
  return rule != nullptr && rule->callers.has(caller);
}

// Members of a Raft group need the direct way to each other, and a relay is one hop.
bool may_be_relayed(Method method) {
  constexpr std::array kDirectOnly{Method::kRaftMessages, Method::kRaftSnapshotPiece,
                                   Method::kJoinGroup,    Method::kFindLeader,
                                   Method::kRelay,        Method::kRelayed};
  const MethodRule* const rule = rule_of(method);
  return rule != nullptr && rule->servers == Roles(kMetadata) &&
         std::ranges::count(kDirectOnly, method) == 0;
}

std::string_view method_name(Method method) {
  const MethodRule* const rule = rule_of(method);
  return rule == nullptr ? "" : rule->name;
}

}  // namespace dogfs::rpc
