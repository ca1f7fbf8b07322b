#pragma once
// `dogfs backup` and its subcommands. The work is done in nodes/backup.
// The commands are built with the gateway's, because they need its S3 client and its users.

namespace CLI {
class App;
}

namespace dogfs::tool {

class Output;

void add_backup_commands(CLI::App& app, Output& output);
// Adds `dogfs backup ls` and `dogfs backup find` (browse_commands.cc).
void add_backup_browse_commands(CLI::App& backup, Output& output);
// Adds `dogfs backup restore` (restore_command.cc).
void add_backup_restore_command(CLI::App& backup, Output& output);

}  // namespace dogfs::tool
