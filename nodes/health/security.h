#pragma once
// The state of a cluster's security as JSON: its mode, join tokens and certificates. The command
// line and the REST API share these forms, so that both agree. Pure.

#include <nlohmann/json_fwd.hpp>

namespace dogfs::nodes {

struct SecurityReport;

nlohmann::json security_json(const SecurityReport& report);
// Both return a JSON array that contains no secrets.
nlohmann::json tokens_json(const SecurityReport& report);
nlohmann::json certificates_json(const SecurityReport& report);

}  // namespace dogfs::nodes
