#pragma once
// `dogfs logs`: the latest log lines of all servers and gateways of a cluster, in the order of
// their times. It asks each server for what it keeps in memory, so it needs no access to their
// machines, and no leader.

#include "tools/dogfs/cli/command.h"

namespace dogfs::tool {

void add_logs_command(CLI::App& app, Output& output);

}  // namespace dogfs::tool
