#pragma once
// GroupWatch: tracks the leader of the metadata servers by polling them continuously. Its results
// lag slightly behind the servers.

#include <functional>
#include <string>
#include <vector>

#include "core/base/ids.h"
#include "core/env/env.h"
#include "core/env/event.h"
#include "nodes/client/group_admin.h"
#include "sim/run/faults/group_victims.h"

namespace dogfs::tool {

class GroupWatch {
 public:
  // With `partitioned`, it tracks all metadata groups, not only the root group.
  GroupWatch(Env& env, std::vector<Address> metadata, ClusterId cluster, bool partitioned);

  // Ends only by cancellation.
  Task<> run();
  // The name of the latest known leader, such as "meta-2"; empty before the first election.
  const std::string& leader() const { return leader_; }
  // The servers of each metadata group, in slot order.
  const std::vector<sim::GroupServers>& groups() const { return groups_; }
  // Waits for a leader of a later term. Returns false if none is elected within `limit`.
  Task<bool> next_election(Duration limit);
  void on_view(std::function<void(const nodes::GroupView&)> seen) { seen_ = std::move(seen); }
  nodes::GroupAdmin& admin() { return admin_; }

 private:
  Task<> look();
  Task<> poll_groups();

  Env& env_;
  nodes::GroupAdmin admin_;
  nodes::MetadataCalls calls_;
  const bool partitioned_;
  std::vector<sim::GroupServers> groups_;
  std::function<void(const nodes::GroupView&)> seen_;
  Event elected_;
  std::string leader_;
  Term term_;
};

}  // namespace dogfs::tool
