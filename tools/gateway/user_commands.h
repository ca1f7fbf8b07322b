#pragma once
// Of `dogfs admin`: who may use the gateways: users with their access keys, groups, and policies. A
// secret is printed once, when it is made.

namespace CLI {
class App;
}

namespace dogfs::tool {

class Output;

// `admin` is the command that they are part of.
void add_user_commands(CLI::App& admin, Output& output);

}  // namespace dogfs::tool
