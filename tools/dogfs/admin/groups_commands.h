#pragma once
// `dogfs admin groups`: the Raft groups over which the metadata are partitioned. Shows them, splits
// and moves them, and lets the cluster do so by itself. Every change prints its plan first.

namespace CLI {
class App;
}

namespace dogfs::tool {

class Output;

// Adds the commands as subcommands of `admin`.
void add_groups_commands(CLI::App& admin, Output& output);

}  // namespace dogfs::tool
