#include "tools/gateway/container/container_commands.h"

#include <CLI/CLI.hpp>

namespace dogfs::tool {

void add_container_commands(CLI::App& app, Output& output) {
  CLI::App& container =
      *app.add_subcommand("container", "Admit, probe and upgrade servers in containers");
  container.require_subcommand(1);
  add_admit_command(container, output);
  add_probe_command(container, output);
  add_roll_command(container, output);
}

}  // namespace dogfs::tool
