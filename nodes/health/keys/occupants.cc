#include "nodes/health/keys/occupants.h"

#include "core/env/nursery.h"
#include "core/rpc/frame.h"
#include "core/rpc/waits.h"

namespace dogfs::nodes {
namespace {

void judge_last_handshake(const rpc::Client& probes, const Address& address, DataPath& path) {
  using Occupant = DataPath::Occupant;
  path.occupant = Occupant::kNoStranger;
  if (const auto peer = probes.peer(address); peer && probes.is_connected(address)) {
    const rpc::Identity& found = peer->identity;
    path.other_node = found.node;
    if ((found.node && found.node != path.node) ||
        (found.store && path.store && found.store != path.store))
      path.occupant = Occupant::kOtherServer;
    return;
  }
  path.refusal = probes.refusal(address).value_or("");
  if (path.refusal.contains(rpc::reason_name(rpc::Reason::kWrongCluster)))
    path.occupant = Occupant::kOtherCluster;
  else if (!path.refusal.empty() && probes.distrusts(address))
    path.occupant = Occupant::kUncertified;
}

Task<> identify_occupant(rpc::Client& probes, DataPath& path) {
  const auto address = Address::parse(path.address);
  if (!address) co_return;
  judge_last_handshake(probes, *address, path);
  if (path.occupant == DataPath::Occupant::kNoStranger) co_return;
  // The handshake may be old, and the stranger gone.
  (void)co_await probes.call(*address, rpc::Method::kEcho, Buffer(), waits::kAnswer);
  judge_last_handshake(probes, *address, path);
}

}  // namespace

Task<std::vector<DataPath>> identify_occupants(Env& env, rpc::Client& probes,
                                               std::vector<DataPath> paths) {
  co_await nursery(env, [&](Nursery& children) {
    for (DataPath& path : paths) children.spawn(identify_occupant(probes, path));
    return children.join();
  });
  co_return paths;
}

}  // namespace dogfs::nodes
