#include "tools/dogfs/admin/admin_session.h"

#include <nlohmann/json.hpp>

#include "tools/dogfs/cli/output.h"
#include "tools/dogfs/session/client_session.h"
#include "tools/dogfs/session/cluster_target.h"
#include "tools/dogfs/session/group_session.h"

namespace dogfs::tool {

void run_admin_command(Output& output, const std::string& cluster, const AdminBody& body) {
  const auto target = find_cluster(cluster);
  if (!target) return output.error(target.error());
  const nodes::ClientOptions options = target->client_options();
  run_command(output, cluster, [&](Env& env, nodes::Client& client) {
    const Context context{env, client, output};
    return with_group_admin(
        env, options, [&body, context](nodes::GroupAdmin& admin) { return body(context, admin); });
  });
}

void show_admin_plan(Output& output, const std::vector<std::string>& plan, bool dry_run) {
  output.object({{"plan", plan}, {"dry_run", dry_run}});
  for (const auto& line : plan) output.line(line);
  if (dry_run) output.line("nothing was done: --dry-run");
}

void show_admin_done(Output& output) {
  output.object({{"done", true}});
  output.line("done");
}

}  // namespace dogfs::tool
