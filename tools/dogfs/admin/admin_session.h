#pragma once
// Runs the commands that ask the metadata leader about the cluster itself. They get a client and a
// GroupAdmin, whose connections live as long as the command.

#include <functional>
#include <string>
#include <vector>

#include "nodes/client/client.h"
#include "nodes/client/group_admin.h"
#include "tools/dogfs/cli/context.h"

namespace dogfs::tool {

class Output;

using AdminBody = std::function<Task<Result<void>>(Context, nodes::GroupAdmin&)>;

// As run_command(), with a GroupAdmin whose connections are kept as long as the body runs.
void run_admin_command(Output& output, const std::string& cluster, const AdminBody& body);

// Print the plan of a change and its completion, as text or as JSON.
void show_admin_plan(Output& output, const std::vector<std::string>& plan, bool dry_run);
void show_admin_done(Output& output);

}  // namespace dogfs::tool
