#pragma once
// Health: what is wrong with a cluster, as far as its leader knows, and the next step for each; and
// the state of the cluster as JSON, for scripts and for programs that ask over HTTP. Pure.

#include <string>
#include <string_view>
#include <vector>

#include <nlohmann/json_fwd.hpp>

#include "nodes/health/paths/data_path.h"

namespace dogfs::placement {
struct Node;
}

namespace dogfs::nodes {

struct ClusterStatus;
struct GroupView;

struct Finding {
  std::string_view code;  // a stable identifier for scripts, such as "BLOCKS_AT_RISK"
  bool error = false;     // files are unreadable, or one loss away from it; false: a warning
  std::string what;
  std::string next;  // the operator's next step
};

// Returns errors before warnings. Empty means healthy: every acknowledged byte has its full
// redundancy, over the zones and machines where it is stored, and a put with the cluster's storage
// policy would succeed.
std::vector<Finding> findings(const GroupView& group, const ClusterStatus& status,
                              const DataPaths& paths = {});

// Whether a chunk server is dead. The map alone cannot tell: a draining server stays "draining".
bool is_dead(const GroupView& group, const placement::Node& node);

// Too few chunk servers answer to rebuild a block of the cluster's storage policy.
bool lacks_spare_server(const ClusterStatus& status);

// What `dogfs status --json` prints.
nlohmann::json status_json(const GroupView& group, const ClusterStatus& status,
                           const DataPaths& paths = {});

}  // namespace dogfs::nodes
