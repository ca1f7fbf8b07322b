#pragma once
// What a server of a local cluster said last in its log, since it was started: for messages that
// tell why it does not take part.

#include <optional>
#include <string>

#include "core/base/error.h"
#include "tools/dogfs/local_cluster/server_process.h"

namespace dogfs::tool {

// The text of its last warning or error; empty: there is none.
std::string last_complaint(const ServerProcess& process);
// Why it ended by itself. Nothing when it did not say.
std::optional<Error> reason_of_end(const ServerProcess& process);

}  // namespace dogfs::tool
