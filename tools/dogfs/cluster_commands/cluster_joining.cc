#include "tools/dogfs/cluster_commands/cluster_joining.h"

#include "core/proto/admin_messages.h"
#include "core/proto/metadata.pb.h"

namespace dogfs::tool {
namespace {

constexpr Duration kAnswerLimit = 500ms;

}  // namespace

ClusterJoining::ClusterJoining(Env& env, const LocalCluster& cluster,
                               std::vector<LocalNode> started)
    : rpc_(env, {.cluster = cluster.cluster(), .node = {}, .store = {}, .credentials = {}}),
      missing_(std::move(started)) {}

Task<bool> ClusterJoining::done() {
  while (!missing_.empty()) {
    const auto answer = co_await rpc_.call<proto::MetadataStatusReply>(
        missing_.back().address, rpc::Method::kMetadataStatus, proto::MetadataStatusRequest(),
        kAnswerLimit);
    // A chunk server answers kUnsupported, which also proves that it has joined.
    if (!answer && !answer.error().is(Code::kUnsupported)) co_return false;
    missing_.pop_back();
  }
  co_return true;
}

}  // namespace dogfs::tool
