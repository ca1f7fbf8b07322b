#include "tools/dogfs/files/tree_options.h"

#include <algorithm>
#include <utility>

#include <CLI/CLI.hpp>

#include "tools/dogfs/cli/last_name.h"
#include "tools/dogfs/transfer/remote_path.h"

namespace dogfs::tool {

void add_tree_options(CLI::App& command, TreeOptions& options) {
  // Each rule is taken when it is read, since the order across both options counts.
  const auto add_rule = [&](const char* name, bool include, const char* help) {
    const auto take = [&options, include](const std::string& pattern) {
      options.rules.push_back({.include = include, .pattern = pattern});
    };
    command.add_option_function<std::string>(name, take, help)
        ->type_name("PATTERN")
        ->trigger_on_parse();
  };
  add_rule("--exclude", false, "Skip matches, as in '*.tmp' or cache/");
  add_rule("--include", true, "Only matches, or exceptions to --exclude");
  command.add_flag("-v,--verbose", options.verbose, "Print a line for each file");
}

void add_bwlimit_option(CLI::App& command, TreeOptions& options) {
  command.add_option("--bwlimit", options.rate, "Bytes a second, as in 10M; no unit: KiB")
      ->type_name("RATE");
}

Result<SourceFilter> SourceFilter::parse(const TreeOptions& options,
                                         const std::vector<std::string>& typed) {
  TRY(rules, PathFilter::parse(options.rules));
  SourceFilter filter;
  filter.filter_ = std::move(rules);
  filter.judges_names_ = typed.size() > 1 || std::ranges::any_of(typed, is_pattern);
  return filter;
}

bool SourceFilter::takes_file(const std::string& source) const {
  return filter_.takes(last_name(source), false);
}

PathFilter SourceFilter::below(const std::string& source) const {
  const std::string name = last_name(source);
  return judges_names_ && name != "." && name != ".." ? filter_.for_source(name) : filter_;
}

}  // namespace dogfs::tool
