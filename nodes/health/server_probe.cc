#include "nodes/health/server_probe.h"

#include "core/env/nursery.h"
#include "core/proto/cluster_messages.h"
#include "core/rpc/waits.h"

namespace dogfs::nodes {
namespace {

constexpr Duration kProbeLimit = waits::kAnswer;

// A refusal is an answer, too: an older build does not know the question, and users may not ask it.
Task<> probe_server(rpc::Client& connections, placement::Node node, ProbeResults& probed) {
  const auto address = Address::parse(node.address);
  if (!address) co_return;
  const auto answer =
      co_await connections.call(*address, rpc::Method::kChunkStatus, Buffer(), kProbeLimit);
  if (!answer && (answer.error().is(Code::kUnsupported) || answer.error().is(Code::kDenied)))
    co_return;
  proto::ChunkStatusReply reply;
  // Another server may have taken this server's address.
  if (!answer || !rpc::parse(answer->message, reply) || reply.store != node.store)
    probed.silent.insert(node.id);
  else
    (reply.report_due || reply.doubts > 0 ? probed.unchecked : probed.checked).insert(node.id);
}

}  // namespace

Task<ProbeResults> probe_chunk_servers(Env& env, rpc::Client& connections,
                                       placement::ClusterMap map) {
  ProbeResults probed;
  co_await nursery(env, [&](Nursery& children) {
    for (const auto& [id, node] : map.nodes()) {
      const bool serves = node.state == placement::NodeState::kLive ||
                          node.state == placement::NodeState::kDraining;
      if (node.kind == placement::NodeKind::kChunk && serves)
        children.spawn(probe_server(connections, node, probed));
    }
    return children.join();
  });
  co_return probed;
}

}  // namespace dogfs::nodes
