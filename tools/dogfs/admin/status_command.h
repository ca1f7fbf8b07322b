#pragma once
// `dogfs status`: whether a cluster is healthy, and if not, what is wrong and what to do about it
// (health.h). For any cluster, on this machine or not.

#include <string>
#include <vector>

#include "core/env/task.h"
#include "tools/dogfs/cli/context.h"

namespace CLI {
class App;
}

namespace dogfs::tool {

// Supplies extra status notes from an optional component. It must be quick, and cannot fail.
using MoreNotes = Task<std::vector<std::string>> (*)(Context context);

// `more_notes` may be null.
void add_status_command(CLI::App& app, Output& output, MoreNotes more_notes);

}  // namespace dogfs::tool
