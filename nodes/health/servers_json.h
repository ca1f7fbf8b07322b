#pragma once
// The effect of stopping, draining or removing chunk servers as JSON, which `dogfs admin` prints
// and the REST API returns. Pure.

#include <nlohmann/json_fwd.hpp>

#include "core/proto/messages.h"

namespace dogfs::nodes {

nlohmann::json servers_json(const proto::ChangeServersReply& view);

}  // namespace dogfs::nodes
