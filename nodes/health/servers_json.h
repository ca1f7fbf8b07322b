#pragma once
// The effect of stopping, draining or removing chunk servers as JSON, which `dogfs admin` prints
// and the REST API returns. Pure.

#include <nlohmann/json_fwd.hpp>

namespace dogfs::nodes {

struct ServersView;

nlohmann::json servers_json(const ServersView& view);

}  // namespace dogfs::nodes
