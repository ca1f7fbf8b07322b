#pragma once
// The `dogfs admin` commands that control access to the gateways: users with their access keys,
// groups, and policies. A secret is printed once, when it is made.

namespace CLI {
class App;
}

namespace dogfs::tool {

class Output;

// Adds the commands as subcommands of `admin`.
void add_user_commands(CLI::App& admin, Output& output);

}  // namespace dogfs::tool
