#pragma once
// Health: what is wrong with a cluster, as far as its leader knows, and the next step for each; and
// the state of the cluster as JSON, for scripts and for programs that ask over HTTP. Pure.

#include <string>
#include <string_view>
#include <vector>

#include <nlohmann/json_fwd.hpp>

namespace dogfs::nodes {

struct ClusterStatus;
struct GroupView;

struct Finding {
  std::string_view code;  // "BLOCKS_AT_RISK", for scripts: it never gets another name
  bool error = false;     // files cannot be read, or the next loss may end that; else a warning
  std::string what;
  std::string next;  // what to do about it
};

// Errors first. Empty: everything is as it should be.
std::vector<Finding> findings(const GroupView& group, const ClusterStatus& status);

// What `dogfs status --json` prints.
nlohmann::json status_json(const GroupView& group, const ClusterStatus& status);

}  // namespace dogfs::nodes
