#pragma once
// run_command: what every command does that asks a cluster. It blocks until that is answered; on
// SIGINT or SIGTERM it gives up, and the program ends as after the signal.

#include "tools/client/client_program.h"
#include "tools/client/profile.h"

namespace CLI {
class App;
}

namespace dogfs::tool {

class Output;
struct ClusterTarget;

// --json and --cluster.
void add_session_options(CLI::App& command, Output& output, std::string& cluster);

// --stale: what the command asks is answered without a leader, too.
void add_stale_option(CLI::App& command);

// --snapshot: the command reads the tree snapshot of this name that has the path.
// The command holds the snapshot under the name `reader`.
void read_at_snapshot(std::string path, std::string name, std::string reader);

// Finds the cluster, runs the body with a client of it, reports the error and sets the exit code.
void run_command(Output& output, const std::string& cluster, const ClientBody& body);
// The same with this profile, in place of the user's.
void run_command(Output& output, const ClusterTarget& target, const std::optional<Profile>& profile,
                 const ClientBody& body);

}  // namespace dogfs::tool
