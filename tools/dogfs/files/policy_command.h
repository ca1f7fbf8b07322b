#pragma once
// `dogfs admin policy PATH`: the storage policy, block size, cell size and content mode of new
// files in a directory tree. It shows the effective settings and their sources, or changes the
// directory's own settings. `stat` shows the same for any path.

#include <string>

#include <nlohmann/json_fwd.hpp>

#include "core/namespace/api/queries.h"
#include "tools/dogfs/cli/output.h"
#include "tools/dogfs/cli/text/table.h"

namespace CLI {
class App;
}

namespace dogfs::tool {

void add_policy_command(CLI::App& admin, Output& output);
void add_placement_command(CLI::App& admin, Output& output);
void add_inline_command(CLI::App& admin, Output& output);

// The source of a path's setting: "cluster", a directory above the path, or the path itself.
std::string layout_source(const std::string& path, uint32_t level);
// Adds block and cell sizes and the mode of content, and where they and the policy come from.
void add_layout(const std::string& path, const metadata::Attributes& attributes,
                nlohmann::json& row);
// A human-readable table of the path and layout in a JSON row from add_layout().
Table layout_table(const nlohmann::json& row);

}  // namespace dogfs::tool
