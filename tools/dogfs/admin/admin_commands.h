#pragma once
// The `dogfs admin` commands for the metadata servers' Raft group: show it, add, remove and replace
// members, move leadership. Every change prints its plan; --dry-run prints it and does nothing.

namespace CLI {
class App;
}

namespace dogfs::tool {

class Output;

// Adds the commands as subcommands of `admin`.
void add_admin_commands(CLI::App& admin, Output& output);

}  // namespace dogfs::tool
