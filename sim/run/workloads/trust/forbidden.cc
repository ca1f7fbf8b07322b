#include "sim/run/workloads/trust/forbidden.h"

#include <vector>

namespace dogfs::sim {
namespace {

struct CallRight {
  ForbiddenCall call;
  trust::Roles callers;  // the roles that may call, besides admins
};

const std::vector<CallRight>& call_rights() {
  using enum trust::Role;
  using enum rpc::Method;
  constexpr trust::Roles kKeys = kMetadata | kChunk | kGateway | kUser | kStranger;
  constexpr trust::Roles kWriters = kChunk | kGateway | kUser | kStranger;
  static const std::vector<CallRight> kRights = {
      {{kMetadata, kRaftSnapshotPiece}, kMetadata},
      {{kMetadata, kRaftProbe}, kMetadata},
      {{kMetadata, kMetadataExecute}, kKeys},
      {{kMetadata, kMetadataQuery}, kKeys},
      {{kMetadata, kMetadataStatus}, kMetadata | kChunk | kGateway | kUser},
      {{kMetadata, kSpaceOutlook}, kMetadata | kChunk | kGateway | kUser},
      {{kMetadata, kMetadataExport}, {}},
      {{kMetadata, kMetadataStaleQuery}, kGateway},
      {{kMetadata, kRegisterNode}, kChunk},
      {{kMetadata, kHeartbeat}, kChunk},
      {{kMetadata, kShardReport}, kChunk},
      {{kMetadata, kChunkCall}, kChunk},
      {{kMetadata, kJoinGroup}, kMetadata},
      {{kMetadata, kChangeGroup}, {}},
      {{kMetadata, kTransferLeadership}, {}},
      {{kMetadata, kRaiseVersion}, {}},
      {{kMetadata, kAcceptTime}, {}},
      {{kMetadata, kChangeServers}, kGateway},
      {{kMetadata, kChangeGroups}, kGateway},
      {{kMetadata, kCallGroup}, kMetadata},
      {{kMetadata, kFetchTrust}, kMetadata | kChunk},
      {{kMetadata, kChangeTrust}, kGateway},
      {{kMetadata, kMetrics}, kGateway},
      {{kMetadata, kCertifyGateway}, kGateway},
      {{kMetadata, kChangeRootKey}, kMetadata | kGateway | kStranger},
      {{kMetadata, kLogs}, kGateway},
      {{kMetadata, kFindLeader}, kKeys},
      {{kMetadata, kRelay}, kKeys},
      {{kMetadata, kRelayed}, kMetadata},
      {{kMetadata, kRenewCapability}, kKeys},
      {{kMetadata, kHttpsAuthorities}, kMetadata | kChunk | kGateway | kUser},
      {{kMetadata, kClusterTime}, kMetadata | kChunk | kGateway | kUser},
      {{kMetadata, kKeyUses}, kMetadata | kGateway},
      {{kMetadata, kKeepLogs}, kGateway},
      {{kMetadata, kEcho}, kKeys},
      {{kMetadata, kReadClock}, kMetadata},
      {{kChunk, kKeepLogs}, kGateway},
      {{kChunk, kEcho}, kKeys},
      {{kChunk, kReadClock}, kMetadata},
      {{kChunk, kShardBegin}, kWriters},
      {{kChunk, kShardWrite}, kWriters},
      {{kChunk, kShardFinish}, kWriters},
      {{kChunk, kShardAbort}, kWriters},
      {{kChunk, kShardLate}, kWriters},
      {{kChunk, kAppendRecord}, kWriters},
      {{kChunk, kAppendLength}, kWriters},
      {{kChunk, kAppendClose}, kUser | kStranger},
      {{kChunk, kBlockRebuild}, kUser | kStranger},
      {{kChunk, kAppendCatchUp}, kChunk | kGateway},
      {{kChunk, kAppendRequests}, kChunk},
      {{kChunk, kShardRead}, kKeys},
      {{kChunk, kShardStat}, kChunk | kGateway},
      {{kChunk, kShardDelete}, {}},
      {{kChunk, kDrainDisk}, kGateway},
      {{kChunk, kChunkStatus}, kGateway},
      {{kChunk, kChunkPing}, kChunk},
      {{kChunk, kAppendStore}, kChunk},
      {{kChunk, kAppendSeal}, kChunk | kGateway},
      {{kChunk, kAppendEntries}, kChunk},
      {{kChunk, kMetrics}, kGateway},
      {{kChunk, kLogs}, kGateway},
  };
  return kRights;
}

template <class Fits>
ForbiddenCall generate_call(Random& random, Fits fits) {
  for (;;)
    if (const CallRight& right = call_rights()[random.below(call_rights().size())];
        fits(right.callers))
      return right.call;
}

}  // namespace

std::vector<ForbiddenCall> forbidden_calls(trust::Role caller) {
  std::vector<ForbiddenCall> calls;
  for (const CallRight& right : call_rights())
    if (!right.callers.has(caller)) calls.push_back(right.call);
  return calls;
}

ForbiddenCall generate_forbidden_call(Random& random, trust::Role caller) {
  return generate_call(random, [caller](trust::Roles callers) { return !callers.has(caller); });
}

ForbiddenCall generate_privileged_call(Random& random, trust::Role server) {
  return generate_call(random, [server](trust::Roles callers) {
    return callers.has(server) && !callers.has(trust::Role::kStranger);
  });
}

}  // namespace dogfs::sim
