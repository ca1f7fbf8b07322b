#pragma once
// The state of a cluster's security as JSON, for `dogfs admin security` and the REST API. Pure.

#include <nlohmann/json_fwd.hpp>

namespace dogfs::nodes {

struct SecurityReport;

nlohmann::json security_json(const SecurityReport& report);
// Two arrays; neither has a secret.
nlohmann::json tokens_json(const SecurityReport& report);
nlohmann::json certificates_json(const SecurityReport& report);

}  // namespace dogfs::nodes
