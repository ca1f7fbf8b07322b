// The program `dogfs-bench`, which `dogfs bench` starts.

#include "tools/bench/bench_commands.h"
#include "tools/dogfs/cli/program.h"

int main(int argc, char** argv) {
  return dogfs::tool::run_program({.name = "dogfs bench",
                                   .what = "Measure this build on this machine",
                                   .add_commands = dogfs::tool::add_bench_commands},
                                  argc, argv);
}
