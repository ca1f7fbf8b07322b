#pragma once
// Sites: the zone and the machine of each server, and what their loss means to a Raft group. The
// machine is the host in a server's address. A server without a zone is in that of another server
// of its machine, or else the machine is its zone. Servers in different zones never count as one
// machine. A value, made from one state of the cluster map. Pure.

#include <compare>
#include <cstddef>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <utility>

#include "core/base/ids.h"

namespace dogfs::placement {

class ClusterMap;

struct ServerLocation {
  std::string zone;     // such as "zone a"; equals `machine` if there is no zone
  std::string machine;  // such as "machine 10.0.0.5"
  auto operator<=>(const ServerLocation&) const = default;
};

// A zone or machine whose loss leaves a group without a majority.
struct QuorumRisk {
  std::string domain;
  bool avoidable = false;  // three other voters would survive the loss of any such domain
};

class Sites {
 public:
  struct Count {
    size_t zones = 0;
    size_t machines = 0;
  };

  Sites() = default;
  explicit Sites(std::map<NodeId, ServerLocation> sites) : sites_(std::move(sites)) {}
  // `machines` names the machine of servers whose address does not tell it.
  explicit Sites(const ClusterMap& map, const std::map<NodeId, std::string>& machines = {});

  // The server's zone and machine. An unknown server shares them with no other server.
  ServerLocation of(NodeId server) const;
  Count count(std::span<const NodeId> servers) const;
  // Finds a zone or machine whose loss costs `voters` their majority. `servers` are all candidates.
  // Ignores a group that survives no loss anyway, and a domain that holds all servers.
  std::optional<QuorumRisk> find_quorum_risk(std::span<const NodeId> voters,
                                             std::span<const NodeId> servers) const;

  bool operator==(const Sites&) const = default;

 private:
  std::map<NodeId, ServerLocation> sites_;
};

}  // namespace dogfs::placement
