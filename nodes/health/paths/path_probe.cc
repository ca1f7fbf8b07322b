#include "nodes/health/paths/path_probe.h"

#include <algorithm>
#include <utility>

#include "core/env/nursery.h"
#include "core/proto/cluster_messages.h"
#include "core/rpc/echo.h"
#include "core/rpc/paths/path_verdict.h"
#include "core/rpc/waits.h"

namespace dogfs::nodes {
namespace {

constexpr size_t kEchoesAtOnceMax = 8;  // so many take a third of a second at 2 Mbit/s

class PathProber {
 public:
  PathProber(Env& env, GroupAdmin& admin)
      : env_(env), kept_(admin.probe_connections()), far_(admin.wait({})), echo_ended_(env) {
    kept_.keep_to(admin.connections().identity().cluster);
  }

  Task<> run(Nursery& children, std::vector<DataPath>& paths) {
    for (DataPath& path : paths) children.spawn(probe(path));
    co_await children.join();
    if (std::ranges::count(paths, State::kDropsLarge, &DataPath::state) == 0) co_return;
    for (DataPath& path : paths)
      if (path.works()) children.spawn(locate(path));
    co_await children.join();
  }

 private:
  using State = DataPath::State;

  static Address address_of(const DataPath& path) {
    return Address::parse(path.address).value_or(Address());
  }

  Task<> probe(DataPath& path) {
    path.state = State::kSilent;
    const Address address = address_of(path);
    if (address.host.empty()) co_return;
    if (path.doubted && !co_await rpc::probe_with_hello(env_, address, waits::kGlance + far_))
      co_return;
    kept_.prepare(address);
    while (echoes_ == kEchoesAtOnceMax) co_await echo_ended_.wait();
    ++echoes_;
    const auto free_place = [this] {
      --echoes_;
      echo_ended_.notify();
    };
    const rpc::PathVerdict verdict = co_await rpc::judge_path(
        env_, kept_,
        {.to = address, .store = path.store, .far = far_, .first_echo_ended = free_place});
    path.state = state_of(verdict);
    path.local = verdict.local;
  }

  static State state_of(const rpc::PathVerdict& verdict) {
    if (verdict.state == rpc::PathVerdict::State::kDropsLarge) return State::kDropsLarge;
    if (verdict.state == rpc::PathVerdict::State::kSilent) return State::kSilent;
    // No data reaches the server if a stranger has its address.
    if (verdict.refusal && !verdict.refusal->is(Code::kDenied)) return State::kSilent;
    return verdict.echoed ? State::kOpen : State::kAnswers;
  }

  Task<> locate(DataPath& path) {
    const auto small =
        co_await rpc::probe_with_hello(env_, address_of(path), waits::kAnswer + far_);
    path.local = small && small->local;
  }

  Env& env_;
  rpc::Client& kept_;
  const Duration far_;  // added to each timeout, to allow for this machine's own slow link
  size_t echoes_ = 0;
  Event echo_ended_;
};

// An earlier build names no peers, and a user is refused.
Task<> ask_for_unreached_peers(rpc::Client& connections, DataPath& path) {
  const auto address = Address::parse(path.address);
  if (!address) co_return;
  const Buffer request = rpc::serialize(proto::ChunkStatusRequest{.probe_peers = true});
  const auto answer =
      co_await connections.call(*address, rpc::Method::kChunkStatus, request, waits::kOperation);
  proto::ChunkStatusReply reply;
  path.has_probed_peers = answer && rpc::parse(answer->message, reply);
  path.unreached_peers = std::move(reply.unreached);
}

}  // namespace

Task<std::vector<DataPath>> probe_peer_paths(Env& env, GroupAdmin& admin,
                                             std::vector<DataPath> paths) {
  const auto takes_part = [](const DataPath& path) { return path.to_chunk_server && path.heard; };
  if (std::ranges::any_of(paths, [&](const auto& one) { return takes_part(one) && !one.works(); }))
    co_return paths;
  co_await nursery(env, [&](Nursery& children) {
    for (DataPath& path : paths)
      if (takes_part(path)) children.spawn(ask_for_unreached_peers(admin.connections(), path));
    return children.join();
  });
  co_return paths;
}

std::vector<DataPath> paths_in(const placement::ClusterMap& map) {
  std::vector<DataPath> paths;
  for (const auto& [id, node] : map.nodes()) {
    if (node.state == placement::NodeState::kGone) continue;
    const bool chunk = node.kind == placement::NodeKind::kChunk;
    // A draining metadata server has been removed from the cluster.
    if (!chunk && node.state == placement::NodeState::kDraining) continue;
    const bool heard =
        node.state == placement::NodeState::kLive || node.state == placement::NodeState::kDraining;
    paths.push_back({.node = id,
                     .store = chunk ? node.store : StoreId(),
                     .name = node.name,
                     .address = node.address,
                     .to_chunk_server = chunk,
                     .heard = heard,
                     .doubted = !heard});
  }
  return paths;
}

Task<std::vector<DataPath>> probe_paths(Env& env, GroupAdmin& admin, std::vector<DataPath> paths) {
  PathProber survey(env, admin);
  co_await nursery(env, [&](Nursery& children) { return survey.run(children, paths); });
  co_return paths;
}

}  // namespace dogfs::nodes
