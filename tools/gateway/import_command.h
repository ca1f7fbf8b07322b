#pragma once
// `dogfs import s3`: takes over a bucket of another store. The command blocks until all is copied;
// asked again it goes on.

namespace CLI {
class App;
}

namespace dogfs::tool {

class Output;

void add_import_command(CLI::App& app, Output& output);

}  // namespace dogfs::tool
