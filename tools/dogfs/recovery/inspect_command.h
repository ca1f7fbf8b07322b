#pragma once
// `dogfs chunk inspect FILE...`: examines shard files without a server or metadata: their block,
// their content, and whether every byte is right. Reads only, so the server may run. Exit code 7
// when a file is damaged, named with its first wrong cells.

#include "tools/dogfs/cli/output.h"

namespace dogfs::tool {

// Adds the command as a subcommand of `chunk`.
void add_inspect_command(CLI::App& chunk, Output& output);

}  // namespace dogfs::tool
