#pragma once
// Method: what can be asked of a node, by number. Numbers are part of the wire format: they are
// never reused, and each area has a hundred. The methods' messages are in core/proto.

#include <cstdint>
#include <span>
#include <string_view>

#include "core/trust/principal.h"

namespace dogfs::rpc {

enum class Method : uint16_t {
  // Raft, 1xx.
  kRaftMessages = 100,  // one-way; of any groups, in order
  kRaftSnapshotPiece = 101,
  kRaftProbe = 102,  // round trips and sync times of members

  // Metadata, 2xx.
  kMetadataExecute = 200,  // a command that changes something
  kMetadataQuery = 201,
  kMetadataStatus = 202,
  kMetadataExport = 203,
  kMetadataStaleQuery = 204,  // answered by any server, as far as it has come
  kFindLeader = 205,          // when another metadata server is silent
  kRelay = 206,               // asks to pass a request on (relay.h)
  kRelayed = 207,             // that request, with a voucher for its caller
  kRenewCapability = 210,
  kSpaceOutlook = 211,  // whether space is about to come back, for a writer that found none

  // Shards on chunk servers, 3xx.
  kShardBegin = 300,
  kShardWrite = 301,
  kShardFinish = 302,
  kShardAbort = 303,
  kShardRead = 304,
  kShardStat = 305,
  kShardDelete = 306,
  kBlockRebuild = 307,
  kDrainDisk = 310,
  kChunkStatus = 311,  // whether the leader knows all that this server knows
  kChunkPing = 315,    // for the round trip; the reply has the bulk of the request
  kShardLate = 640,    // one way, without a request: a shard held its block up

  // Append blocks on chunk servers, 32x.
  kAppendRecord = 320,
  kAppendLength = 321,
  kAppendStore = 322,
  kAppendSeal = 323,
  kAppendCatchUp = 324,
  kAppendEntries = 325,
  kAppendRequests = 326,
  kAppendClose = 327,

  // Cluster and administration, 4xx.
  kRegisterNode = 400,
  kHeartbeat = 401,
  kShardReport = 402,
  kJoinGroup = 410,  // a metadata server asks to be admitted
  kChangeGroup = 411,
  kTransferLeadership = 412,
  kRaiseVersion = 413,
  kChangeServers = 414,  // chunk servers: what if they stopped; empty them; remove them
  kChangeGroups = 415,   // the groups of a partitioned cluster: show, split, move
  kCallGroup = 416,      // between the leaders of those groups
  kEnrol = 420,          // a server asks for a certificate
  kFetchTrust = 421,
  kChangeTrust = 422,
  kChangeRootKey = 425,
  kCertifyGateway = 430,
  kHttpsAuthorities = 431,  // has no request; the body of the reply is PEM
  kKeyUses = 440,           // when access keys were last used
  kChunkCall = 470,         // pulses, work and shard reports in a partitioned cluster

  // Time (nodes/transport/clock/clock_calls.h), 63x.
  kReadClock = 630,
  kClusterTime = 631,
  kAcceptTime = 632,

  // Watching any server, 5xx.
  kMetrics = 500,
  kLogs = 501,
  kKeepLogs = 502,  // of a gateway, which nobody can ask
  kEcho = 503,      // the reply has the bulk of the request (echo.h)
};

// A line of the table in method.cc, which says who may ask what. A method without a line is refused
// to everybody who is checked.
struct MethodRule {
  Method method;
  std::string_view name;
  trust::Roles servers;  // whose answer is believed
  trust::Roles callers;
};
std::span<const MethodRule> method_rules();
// Null for a method that has no line.
const MethodRule* rule_of(Method method);
// Everybody may ask everything while the cluster does not require proofs, but for users.
bool may_call(trust::Role caller, Method method);
// Whether a metadata server passes such a request on to another.
bool may_be_relayed(Method method);

// "shard_read"; "method 999" has none and gives "".
std::string_view method_name(Method method);

}  // namespace dogfs::rpc
