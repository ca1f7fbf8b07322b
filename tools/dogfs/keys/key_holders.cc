#include "tools/dogfs/keys/key_holders.h"

#include <functional>

#include "nodes/client/admin/master_keys.h"
#include "tools/dogfs/cli/output.h"

namespace dogfs::tool {
namespace {

// Checks that all metadata servers have the same master key. The leader also checks, but it runs no
// command that prints a key, and cannot query servers of older releases.
Task<Result<void>> check_first_master_key(Context context, nodes::GroupAdmin& admin) {
  CO_TRY(census, co_await nodes::collect_key_inventory(context.env, context.client, admin));
  CO_TRY_VOID(census.common_first_key());
  co_return Result<void>();
}

}  // namespace

Task<Result<void>> with_key_admin(Context context, GroupAdminBody body) {
  CO_TRY(status, co_await context.client.cluster_status());
  nodes::ClientOptions options;
  options.cluster = status.settings.cluster;
  for (const auto& [id, node] : status.map.nodes()) {
    const auto address = Address::parse(node.address);
    if (node.kind == placement::NodeKind::kMetadata && address)
      options.metadata.push_back(*address);
  }
  if (options.metadata.empty())
    co_return fail(Code::kUnavailable, "the cluster is still being created; try again in a moment");
  co_return co_await with_group_admin(context.env, std::move(options), std::move(body));
}

Task<Result<void>> create_ring_key(Context context, std::string name) {
  CO_TRY(ring, co_await context.client.key_ring());
  if (ring.keys.empty())
    CO_TRY_VOID(co_await with_key_admin(context, std::bind_front(check_first_master_key, context)));
  CO_TRY_VOID(co_await context.client.create_key(std::move(name)));
  context.output.note(
      "encrypted files are lost without the master key and the key ring. Keep copies of both away "
      "from the cluster; the ring is printed by: dogfs admin key export");
  co_return Result<void>();
}

}  // namespace dogfs::tool
