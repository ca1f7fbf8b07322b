#include "nodes/health/servers_json.h"

#include <nlohmann/json.hpp>

#include "nodes/client/group_admin.h"

namespace dogfs::nodes {

nlohmann::json servers_json(const ServersView& view) {
  auto servers = nlohmann::json::array();
  for (const auto& server : view.servers)
    servers.push_back({{"name", server.name},
                       {"id", server.node.value},
                       {"state", placement::state_name(server.state)},
                       {"silent", server.silent},
                       {"shards", server.shards},
                       {"bytes", server.bytes}});
  return {{"servers", servers},
          {"may_stop", view.may_stop()},
          {"blocks_unreadable", view.unreadable},
          {"blocks_at_risk", view.at_risk},
          {"blocks_without_place", view.without_place},
          {"blocks_lost_without", view.lost},
          {"blocks_not_spread", view.exposed},
          {"unchecked", view.unchecked},
          {"writable", view.writable}};
}

}  // namespace dogfs::nodes
