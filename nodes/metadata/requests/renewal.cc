#include "nodes/metadata/requests/renewal.h"

#include "core/proto/chunk.pb.h"
#include "nodes/metadata/partition/coordinator.h"
#include "nodes/metadata/raft/leader_replies.h"
#include "nodes/metadata/security/capability_issuer.h"

namespace dogfs::nodes {
namespace {

// After the barrier, a new leader knows of every block that was allocated.
Task<Result<rpc::Reply>> renew_capability(Env& env, MetadataGroup& group, Coordinator& coordinator,
                                          RaftPeers& peers, rpc::Call call) {
  proto::RenewCapabilityRequest request;
  CO_TRY_VOID(rpc::parse(call.message, request));
  if (!group.leading()) co_return redirection(group.host().core(), peers);
  const auto safe = co_await group.host().read_barrier();
  if (!safe && safe.error().is(Code::kNotLeader)) co_return redirection(group.host().core(), peers);
  CO_TRY_VOID(safe);
  const trust::Principal& caller = call.peer.principal;
  if (caller.role == trust::Role::kStranger)
    co_return fail(Code::kDenied, "the cluster does not know this access key any more");
  Result<std::string> renewed;
  const auto renew = [&](const metadata::StateMachine& state) {
    renewed =
        capability::CapabilityIssuer(env.trust(), state.tables(), caller).renew(request.ticket());
  };
  if (group.state().tables().local().partitioned())
    CO_TRY_VOID(co_await coordinator.read(renew, 0));
  else
    renew(group.state());
  if (!renewed) co_return fail(std::move(renewed).error());
  proto::RenewCapabilityReply reply;
  reply.set_capability(*std::move(renewed));
  co_return leader_reply(group.host().applied(), reply.SerializeAsString());
}

}  // namespace

void serve_renewals(Env& env, MetadataGroup& group, Coordinator& coordinator, RaftPeers& peers,
                    rpc::Server& server) {
  server.handle(rpc::Method::kRenewCapability,
                [&env, &group, &coordinator, &peers](rpc::Call call) {
                  return renew_capability(env, group, coordinator, peers, std::move(call));
                });
}

}  // namespace dogfs::nodes
