#pragma once
// GroupedCluster: a running local cluster whose metadata are split into groups. Owned by the
// benchmark; brought down with it. One thread; each method blocks.

#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <vector>

#include "core/base/error.h"
#include "core/base/ids.h"
#include "core/env/task.h"
#include "nodes/client/group_admin.h"
#include "nodes/gateway/import/s3_client.h"
#include "tools/bench/timed_work.h"
#include "tools/bench/workplace.h"
#include "tools/client/client_program.h"
#include "tools/dogfs/local_cluster/local_cluster.h"

namespace dogfs::tool {

struct GroupedShape {
  uint32_t servers = 3;  // metadata servers
  uint32_t groups = 1;
  bool stores_blocks = false;  // three chunk servers with rs-2-1, instead of one
};

struct GroupSpread {
  std::map<GroupId, NodeId> leaders;
  // All groups are available, none is moving, and none but the root group has surplus voters.
  bool settled = true;
  uint32_t leaders_max = 0;   // the most groups that any one server leads
  uint32_t replicas_max = 0;  // the most groups that any one server is a member of
};

class GroupedCluster {
 public:
  // Starts the servers in `directory`, splits the metadata into groups, and waits until these are
  // stable. An interrupting signal causes an error and is stored in `signal`, which must outlive
  // the cluster.
  static Result<std::unique_ptr<GroupedCluster>> start(const std::filesystem::path& directory,
                                                       GroupedShape shape, int& signal);

  ~GroupedCluster();

  LocalCluster& cluster() { return cluster_; }
  GroupedShape shape() const { return shape_; }
  const std::vector<LocalNode>& servers() const { return servers_; }

  Result<void> with_client(const ClientBody& body);
  using AdminBody = std::function<Task<Result<void>>(Env&, nodes::GroupAdmin&)>;
  Result<void> with_admin(const AdminBody& body);
  // Starts the gateway, which ends with the cluster.
  Result<nodes::S3Endpoint> gateway();
  // The transactions that all metadata servers have begun so far.
  Result<uint64_t> transactions();
  Result<Timed> run(const Effort& effort, const Operation& operation);
  // Waits until all groups are available and have stopped moving, or fails with kDeadline. Then
  // waits a limited time for the leaders to spread evenly.
  Result<GroupSpread> settle();
  // Splits until there are `groups` groups.
  Task<Result<void>> split_into(Env& env, uint32_t groups) const;

 private:
  GroupedCluster(LocalCluster cluster, GroupedShape shape, int& signal);
  Task<Result<void>> wait_until_settled(Env& env, GroupSpread& spread) const;

  LocalCluster cluster_;
  const Up up_;
  const GroupedShape shape_;
  int& signal_;
  std::vector<LocalNode> servers_;
};

}  // namespace dogfs::tool
