#pragma once
// FailureDomains: which chunk servers may fail together. A server is in the zone that it names.
// A server without a zone shares that of another server on its machine, which is the host in its
// address; else the machine is the domain. If all chunk servers share one machine, grouping would
// say nothing, and each is a domain of its own. A value, made from one state of the cluster map.
// Pure.

#include <cstddef>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/ids.h"
#include "core/placement/cluster_map.h"

namespace dogfs::placement {

// The host of "host:port", in lower case; "localhost" and "[::1]" are 127.0.0.1.
std::string machine_of(std::string_view address);
// Whether only its own machine can reach that "host:port".
bool is_loopback_address(std::string_view address);

class FailureDomains {
 public:
  explicit FailureDomains(const ClusterMap& map);

  // Domains are numbered from 0. of() needs a node that is in the cluster map.
  size_t count() const { return names_.size(); }
  bool knows(NodeId node) const { return domains_.contains(node); }
  size_t of(NodeId node) const { return domains_.at(node); }
  // The failure domain's name for messages: "zone a", "machine 10.0.0.5", or a server's name.
  const std::string& name(size_t domain) const { return names_.at(domain); }
  // Whether all chunk servers that are not gone run on one machine.
  bool is_single_machine() const { return one_machine_; }

 private:
  std::map<NodeId, size_t> domains_;
  std::vector<std::string> names_;
  bool one_machine_ = true;
};

}  // namespace dogfs::placement
