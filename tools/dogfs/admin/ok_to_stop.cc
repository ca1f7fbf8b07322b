#include "tools/dogfs/admin/ok_to_stop.h"

#include <set>
#include <string_view>

#include <nlohmann/json.hpp>

#include "core/placement/failure_domains.h"
#include "core/placement/sites.h"
#include "nodes/health/examination.h"
#include "nodes/health/metadata_stop.h"
#include "tools/dogfs/admin/admin_servers.h"
#include "tools/dogfs/cli/output.h"

namespace dogfs::tool {
namespace {

// Replaces each "zone:NAME" and "machine:HOST" by the names of its servers.
Result<std::vector<std::string>> servers_at_sites(const placement::ClusterMap& map,
                                                  const std::vector<std::string>& words) {
  const placement::Sites sites(map);
  std::vector<std::string> servers;
  for (const std::string& word : words) {
    const bool zone = word.starts_with("zone:");
    if ((!zone && !word.starts_with("machine:")) || map.find(std::string_view(word)) != nullptr) {
      servers.push_back(word);
      continue;
    }
    const std::string name = word.substr(word.find(':') + 1);
    const std::string wanted =
        zone ? "zone " + name : "machine " + placement::machine_of(name + ":0");
    const size_t before = servers.size();
    for (const auto& [id, node] : map.nodes())
      if (const auto site = sites.of(id); (zone ? site.zone : site.machine) == wanted)
        servers.push_back(node.name);
    if (servers.size() == before)
      return fail(Code::kNotFound, "{} has no server; {}", wanted,
                  zone ? "give the name that its servers have as --zone"
                       : "give the host as it stands in the addresses of its servers");
  }
  return servers;
}

}  // namespace

Task<Result<void>> answer_ok_to_stop(Context context, nodes::GroupAdmin& admin,
                                     std::vector<std::string> words) {
  CO_TRY(status, co_await context.client.cluster_status());
  CO_TRY(servers, servers_at_sites(status.map, words));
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
    co_return co_await report_stop_safety(context.env, context.client, admin, context.output,
                                          std::move(servers));
  context.output.line("yes: the other metadata servers serve all that is served now");
  co_return Result<void>();
}

}  // namespace dogfs::tool
