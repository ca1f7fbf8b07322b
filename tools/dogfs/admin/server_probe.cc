#include "tools/dogfs/admin/server_probe.h"

#include <algorithm>

#include "core/env/nursery.h"

namespace dogfs::tool {
namespace {

constexpr Duration kProbeLimit = 2s;

// A refusal is an answer, too: an older build has no metrics.
Task<> probe_server(rpc::Client& connections, placement::Node node, std::vector<NodeId>& silent) {
  const auto address = Address::parse(node.address);
  if (!address) co_return;
  const auto reply =
      co_await connections.call(*address, rpc::Method::kMetrics, Buffer(), kProbeLimit);
  if (reply) co_return;
  const Error& error = reply.error();
  if (error.is(Code::kUnavailable) || error.is(Code::kUnknown) || error.is(Code::kDeadline))
    silent.push_back(node.id);
}

}  // namespace

Task<std::vector<NodeId>> probe_chunk_servers(Env& env, rpc::Client& connections,
                                              placement::ClusterMap map) {
  std::vector<NodeId> silent;
  co_await nursery(env, [&](Nursery& children) {
    for (const auto& [id, node] : map.nodes()) {
      const bool serves = node.state == placement::NodeState::kLive ||
                          node.state == placement::NodeState::kDraining;
      if (node.kind == placement::NodeKind::kChunk && serves)
        children.spawn(probe_server(connections, node, silent));
    }
    return children.join();
  });
  std::ranges::sort(silent);
  co_return silent;
}

}  // namespace dogfs::tool
