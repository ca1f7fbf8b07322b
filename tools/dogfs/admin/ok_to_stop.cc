#include "tools/dogfs/admin/ok_to_stop.h"

#include <nlohmann/json.hpp>

#include "nodes/health/examination.h"
#include "nodes/health/metadata_stop.h"
#include "tools/dogfs/admin/admin_servers.h"
#include "tools/dogfs/cli/output.h"

namespace dogfs::tool {

Task<Result<void>> answer_ok_to_stop(Context context, nodes::GroupAdmin& admin,
                                     std::vector<std::string> servers) {
  CO_TRY(status, co_await context.client.cluster_status());
  std::set<NodeId> stopping;
  std::vector<std::string> names;
  for (const auto& [id, node] : status.map.nodes()) {
    if (node.kind != placement::NodeKind::kMetadata) continue;
    if (std::erase(servers, node.name) + std::erase(servers, std::to_string(id.value)) == 0)
      continue;
    stopping.insert(id);
    names.push_back(node.name);
  }
  if (!stopping.empty()) {
    CO_TRY(group, co_await nodes::examine_metadata(context.env, context.client, admin));
    const auto allowed = nodes::check_metadata_stop(group, stopping);
    context.output.object({{"metadata_servers", names}, {"may_stop", allowed.has_value()}});
    if (!allowed) co_return fail(allowed.error().in("not now"));
  }
  if (!servers.empty())
    co_return co_await tell_whether_to_stop(context.env, context.client, admin, context.output,
                                            std::move(servers));
  context.output.line("yes: the other metadata servers serve all that is served now");
  co_return Result<void>();
}

}  // namespace dogfs::tool
