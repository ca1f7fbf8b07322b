#include "tools/dogfs/admin/admin_session.h"

#include "core/env/nursery.h"
#include "tools/dogfs/cli/output.h"
#include "tools/dogfs/session/client_session.h"
#include "tools/dogfs/session/cluster_target.h"

namespace dogfs::tool {
namespace {

Task<> keep_connections(Nursery& children, Context context, nodes::GroupAdmin& admin,
                        AdminBody body, Result<void>& result) {
  children.spawn(admin.run());
  result = co_await body(context, admin);
}

Task<Result<void>> with_admin(Context context, nodes::ClientOptions options, AdminBody body) {
  nodes::GroupAdmin admin(context.env, options.metadata, options.cluster);
  Result<void> result;
  co_await nursery(context.env, [&](Nursery& children) {
    return keep_connections(children, context, admin, body, result);
  });
  co_return result;
}

}  // namespace

void run_admin_command(Output& output, const std::string& cluster, const AdminBody& body) {
  const auto target = find_cluster(cluster);
  if (!target) return output.error(target.error());
  const nodes::ClientOptions options = target->client_options();
  run_command(output, cluster, [&](Env& env, nodes::Client& client) {
    return with_admin({env, client, output}, options, body);
  });
}

}  // namespace dogfs::tool
