#pragma once
// RevocationCost: what the cluster would lose with the servers that a revocation locks out: the
// quorum of a metadata group, readable blocks, or the space for new files. The other servers are
// asked anew, because the cluster map takes seconds to notice a death. Owned by the metadata node,
// and used on the leader; one thread.

#include <set>
#include <string>
#include <vector>

#include "core/rpc/client.h"
#include "core/trust/state.h"
#include "nodes/metadata/state/metadata_group.h"

namespace dogfs::nodes {

class Liveness;
class OtherGroups;
class ServerService;

class RevocationCost {
 public:
  struct Parts {
    Env& env;
    MetadataGroup& group;
    rpc::Client& client;
    Liveness& liveness;
    OtherGroups& others;
    ServerService& servers;
  };
  explicit RevocationCost(const Parts& parts) : parts_(parts) {}

  // Returns a line for each loss, and for each check that could not be made. Empty if it is safe.
  Task<std::vector<std::string>> of(trust::State before, trust::State after);

 private:
  using Nodes = std::set<NodeId>;

  Task<Nodes> still_serving(placement::NodeKind kind, Nodes excluded);
  Task<> probe(placement::Node node, Nodes& serving);
  Task<std::vector<std::string>> lost_quorums(Nodes serving, Nodes leaving);
  Task<std::vector<std::string>> lost_storage(Nodes serving, Nodes leaving);
  std::string names(const Nodes& nodes) const;

  const Parts parts_;
};

// Nodes that have a valid key in `before` which is revoked in `after`.
std::set<NodeId> newly_revoked(const trust::State& before, const trust::State& after);

}  // namespace dogfs::nodes
