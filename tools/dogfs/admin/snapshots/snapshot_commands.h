#pragma once
// `dogfs snapshot` and its subcommands, and the option --snapshot of the commands that read files.
// These are tree snapshots, not the snapshots of Raft.

namespace CLI {
class App;
}

namespace dogfs::tool {

class Output;

// Call it after the file commands are added, because it gives them the option --snapshot.
void add_snapshot_commands(CLI::App& app, Output& output);

void add_snapshot_restore_command(CLI::App& snapshot, Output& output);
void add_snapshot_schedule_command(CLI::App& snapshot, Output& output);

}  // namespace dogfs::tool
