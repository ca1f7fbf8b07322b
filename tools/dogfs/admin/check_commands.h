#pragma once
// `dogfs why`: where each shard of a file is stored. `dogfs fsck`: whether every file has all its
// shards, and every server the shards that the metadata list.

namespace CLI {
class App;
}

namespace dogfs::tool {

class Output;

void add_check_commands(CLI::App& app, Output& output);

}  // namespace dogfs::tool
