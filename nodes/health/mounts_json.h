#pragma once
// Mounts, locks and leases as JSON arrays, for the command line and the REST API alike. Ids and
// offsets are strings, because they can exceed 2^53. Pure.

#include <string>

#include <nlohmann/json_fwd.hpp>

#include "nodes/client/procedures/mounts.h"

namespace dogfs::nodes {

using TimeFormatter = std::string (*)(WallTime);

// Each element has "mount", "host", "mount_point", "path", "user", "state" ("active",
// "unresponsive", "evicted" or "unannounced"), "last_seen", "open_files" and "locks".
nlohmann::json mounts_json(const procedures::LeaseScan& survey, WallTime now, TimeFormatter time);
// Elements have "path", "mount", "host", "process", "call" ("flock" or "fcntl"), "type" and
// "range".
nlohmann::json locks_json(const procedures::LeaseScan& survey);
// Each element has "kind", "session", "host", "since", "file", "path" and "locks".
nlohmann::json leases_json(const procedures::LeaseScan& survey, TimeFormatter time);

}  // namespace dogfs::nodes
