#pragma once
// `dogfs admin key ...`: the key ring of encrypted files, and its master key. No command prints a
// plain key, and none deletes a key.

namespace CLI {
class App;
}

namespace dogfs::tool {

class Output;

// Adds the commands as subcommands of `admin`.
void add_key_commands(CLI::App& admin, Output& output);

}  // namespace dogfs::tool
