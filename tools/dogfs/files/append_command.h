#pragma once
// `dogfs append`: appends a local file or a pipe to a file, which others may append to at the same
// time. No piece of up to 1 MiB is split or interleaved with their data.

namespace CLI {
class App;
}

namespace dogfs::tool {

class Output;

void add_append_command(CLI::App& app, Output& output);

}  // namespace dogfs::tool
