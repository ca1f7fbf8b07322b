#pragma once
// `dogfs why`: where each shard of a file lies. `dogfs fsck`: whether every file has what it
// should, and every server what the metadata say.

namespace CLI {
class App;
}

namespace dogfs::tool {

class Output;

void add_check_commands(CLI::App& app, Output& output);

}  // namespace dogfs::tool
