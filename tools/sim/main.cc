// The program `dogfs-sim`, which `dogfs sim`, `dogfs cluster run` and `dogfs admin rehearse` start.

#include <string_view>

#include "tools/dogfs/cli/program.h"
#include "tools/sim/campaign/campaign_command.h"
#include "tools/sim/costs_command.h"
#include "tools/sim/explore/explore_command.h"
#include "tools/sim/failures/failure_commands.h"
#include "tools/sim/planning/planning_commands.h"
#include "tools/sim/play/play_command.h"
#include "tools/sim/scale_command.h"
#include "tools/sim/serve/serve_command.h"
#include "tools/sim/sim_commands.h"
#include "tools/sim/traffic_command.h"
#include "tools/sim/zone_loss_command.h"
#include "tools/staging/run_command.h"

namespace {

void add_commands(CLI::App& app, dogfs::tool::Output& output) {
  dogfs::tool::add_play_command(app, output);
  dogfs::tool::add_sim_commands(app, output);
  dogfs::tool::add_show_command(app, output);
  dogfs::tool::add_shrink_command(app, output);
  dogfs::tool::add_explain_command(app, output);
  dogfs::tool::add_view_command(app, output);
  dogfs::tool::add_serve_command(app, output);
  dogfs::tool::add_campaign_command(app, output);
  dogfs::tool::add_explore_command(app, output);
  dogfs::tool::add_durability_command(app, output);
  dogfs::tool::add_costs_command(app, output);
  dogfs::tool::add_zone_loss_command(app, output);
  dogfs::tool::add_scale_command(app, output);
  dogfs::tool::add_traffic_command(app, output);
}

}  // namespace

int main(int argc, char** argv) {
  if (argc > 0 && std::string_view(argv[0]) == "cluster")
    return dogfs::tool::run_program({.name = "dogfs cluster",
                                     .what = "Run a cluster of processes on this machine",
                                     .add_commands = dogfs::tool::add_staging_commands},
                                    argc, argv);
  if (argc > 0 && std::string_view(argv[0]) == "admin")
    return dogfs::tool::run_program({.name = "dogfs admin",
                                     .what = "Administer a cluster",
                                     .add_commands = dogfs::tool::add_rehearse_command},
                                    argc, argv);
  return dogfs::tool::run_program({.name = "dogfs sim",
                                   .what = "Run the product in the simulated world",
                                   .add_commands = add_commands},
                                  argc, argv);
}
