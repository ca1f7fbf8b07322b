#include "nodes/health/paths/path_probe.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "core/env/nursery.h"
#include "core/rpc/echo.h"
#include "core/rpc/overload.h"
#include "core/rpc/waits.h"

namespace dogfs::nodes {
namespace {

constexpr size_t kEchoesAtOnceMax = 8;  // so many take a third of a second at 2 Mbit/s
constexpr int kNewConnectionsStuck = 2;

class PathProber {
 public:
  PathProber(Env& env, GroupAdmin& admin)
      : env_(env),
        kept_(admin.probe_connections()),
        far_(4 * admin.round_trip()),
        echo_ended_(env) {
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
    co_await echo(kept_, path, waits::kAnswer + far_);
    --echoes_;
    echo_ended_.notify();
    if (!path.works()) co_await diagnose_path(path);
  }

  // Retries a stuck echo, since a single one may be due to a busy link or a paused server.
  Task<> diagnose_path(DataPath& path) {
    for (int stuck = 0;; ++stuck) {
      const auto small =
          co_await rpc::probe_with_hello(env_, address_of(path), waits::kAnswer + far_);
      if (!small) path.state = State::kSilent;
      if (!small || stuck == kNewConnectionsStuck) co_return;
      path.local = small->local;
      const Duration limit = (stuck + 1) * (waits::kAnswer + std::max(far_, 2 * small->took));
      rpc::Client fresh(env_, kept_.identity(), {.connect_limit = limit});
      co_await nursery(env_, [&](Nursery& children) {
        children.spawn(fresh.run());
        return echo(fresh, path, limit);
      });
      if (path.state != State::kDropsLarge) co_return;
    }
  }

  // Sends one full-sized echo, and sets the path's state from that result alone.
  Task<> echo(rpc::Client& connections, DataPath& path, Duration limit) {
    const Address address = address_of(path);
    const Instant begun = env_.now();
    const auto reply = co_await connections.call(address, rpc::Method::kEcho, Buffer(), limit,
                                                 rpc::echo_padding());
    const std::optional<rpc::Peer> peer = connections.peer(address);
    const StoreId store = peer ? peer->identity.store : StoreId();
    path.state = State::kSilent;
    if (path.store && store && store != path.store) co_return;
    if (reply)
      path.state = State::kOpen;
    else if (reply.error().is(Code::kUnsupported) || reply.error().is(Code::kDenied) ||
             rpc::is_overload(reply.error()))
      path.state = State::kAnswers;
    else if (env_.now() - begun >= waits::kAnswer)
      path.state = State::kDropsLarge;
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

}  // namespace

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
