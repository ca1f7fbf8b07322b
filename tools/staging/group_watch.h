#pragma once
// GroupWatch: who leads the metadata servers, as one sees it who asks them all the time. What it
// tells is a moment old.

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
  // `partitioned`: it also asks for the other groups.
  GroupWatch(Env& env, std::vector<Address> metadata, ClusterId cluster, bool partitioned);

  // Ends only by cancellation.
  Task<> run();
  // "meta-2"; the last one, while nobody leads; empty before the first.
  const std::string& leader() const { return leader_; }
  // In the order of their slots.
  const std::vector<sim::GroupServers>& groups() const { return groups_; }
  // Returns when somebody leads in a later term than now; false: nobody did within the time.
  Task<bool> next_election(Duration limit);
  void on_view(std::function<void(const nodes::GroupView&)> seen) { seen_ = std::move(seen); }
  nodes::GroupAdmin& admin() { return admin_; }

 private:
  Task<> look();
  Task<> look_at_groups();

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
