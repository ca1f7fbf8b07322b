#pragma once
// run_command: runs a command that uses a cluster. It blocks until the command has ended; on SIGINT
// or SIGTERM it gives up, and the program ends as after the signal.

#include "tools/client/client_program.h"
#include "tools/client/profile.h"

namespace CLI {
class App;
}

namespace dogfs::tool {

class Output;
struct ClusterTarget;

// Adds the options --json and --cluster.
void add_session_options(CLI::App& command, Output& output, std::string& cluster);

// Adds --stale, which lets the command's queries be answered without a leader.
void add_stale_option(CLI::App& command);

// Implements --snapshot: makes the command read the named snapshot that contains `path`.
void read_at_snapshot(std::string path, std::string name);

// Finds the cluster, runs the body with a client of it, reports the error and sets the exit code.
void run_command(Output& output, const std::string& cluster, const ClientBody& body);
// An overload that uses this profile instead of the user's.
void run_command(Output& output, const ClusterTarget& target, const std::optional<Profile>& profile,
                 const ClientBody& body);

}  // namespace dogfs::tool
