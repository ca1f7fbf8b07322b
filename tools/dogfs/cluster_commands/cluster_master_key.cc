#include "tools/dogfs/cluster_commands/cluster_master_key.h"

#include <tuple>

#include "tools/dogfs/session/cluster_target.h"
#include "tools/dogfs/session/group_session.h"

namespace dogfs::tool {
namespace {

Task<Result<void>> fill_key_inventory(Env& env, nodes::GroupAdmin& admin,
                                      nodes::KeyInventory& census) {
  census.holders = co_await nodes::ask_key_holders(env, admin.ways(), census.holders);
  co_return Result<void>();
}

}  // namespace

Result<void> check_master_key_is_saved(const LocalCluster& cluster) {
  nodes::KeyInventory census;
  for (const LocalNode& node : cluster.nodes())
    if (node.metadata() && cluster.process(node).running())
      census.holders.push_back(
          {.node = node.id, .name = node.name, .address = node.address.to_string()});
  if (census.holders.empty()) return {};
  const auto ask = [&](Env& env, nodes::Client&) {
    return with_group_admin(env, ClusterTarget::of(cluster).client_options(),
                            [&env, &census](nodes::GroupAdmin& admin) {
                              return fill_key_inventory(env, admin, census);
                            });
  };
  int signal = 0;
  std::ignore = run_as_owner(cluster, ask, &signal);
  if (signal != 0) return fail(Code::kUnavailable, "interrupted; no server was stopped");
  for (const nodes::KeyHolder& holder : census.holders) {
    census.needed = holder.needed;
    if (const auto saved = census.check_outlasts_stop({holder.node}); !saved)
      return fail(Code::kPrecondition, "{}. To stop regardless, give --force",
                  saved.error().message);
  }
  return {};
}

}  // namespace dogfs::tool
