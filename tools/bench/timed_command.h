#pragma once
// run_timed: runs one command, as a shell would, and measures its cost. For benchmarks of whole
// commands, where starting a program is part of what is measured.

#include <filesystem>
#include <string>
#include <vector>

#include "core/base/error.h"

namespace dogfs::tool {

class HeldSignals;

struct CommandCost {
  double seconds = 0;
  double cpu_us = 0;
};

// The first word is a program's path, or a name to be found in PATH. Its output goes to `log`. kIo:
// it cannot be started, or failed; the error has the end of its output. kUnavailable: a signal
// came, and ended it.
Result<CommandCost> run_timed(const std::vector<std::string>& words,
                              const std::filesystem::path& log, HeldSignals& signals);

}  // namespace dogfs::tool
