#pragma once
// Reads the last log lines of a local cluster's server since its start: for messages that tell why
// it has not joined.

#include <optional>
#include <string>

#include "core/base/error.h"
#include "tools/dogfs/local_cluster/server_process.h"

namespace dogfs::tool {

// The text of the server's last warning or error; empty: there is none.
std::string last_complaint(const ServerProcess& process);
// The error with which the server exited, or nothing if its log has none.
std::optional<Error> exit_reason(const ServerProcess& process);

}  // namespace dogfs::tool
