#pragma once
// `dogfs container`: admission, health probes and rolling upgrades for container deployments. Each
// is a short process beside the servers, configured by the same variables
// (tools/containers/README.md).

namespace CLI {
class App;
}

namespace dogfs::tool {

class Output;

void add_container_commands(CLI::App& app, Output& output);

// These functions add the subcommands of `dogfs container`.
void add_admit_command(CLI::App& container, Output& output);
void add_probe_command(CLI::App& container, Output& output);
void add_roll_command(CLI::App& container, Output& output);

}  // namespace dogfs::tool
