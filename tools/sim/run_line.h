#pragma once
// RunLine: the result of one run as one line of JSON, for --json and on its way from a worker
// process. README.md of sim/run lists the members.

#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "core/base/error.h"
#include "sim/explore/merged_points.h"
#include "sim/run/runner/run.h"

namespace dogfs::tool {

struct RunLine {
  sim::RunResult result;
  uint64_t mutant_visits = 0;  // only in the mutation build
  // Likewise: how often a run without a planted bug has reached the line of each.
  std::map<std::string, uint64_t, std::less<>> mutants_reached = {};
  sim::MergedPoints points = {};  // only in `dogfs sim explore`
};

std::string format_run(const RunLine& line);
// kInvalid for anything else.
Result<RunLine> parse_run(std::string_view text);

}  // namespace dogfs::tool
