#include "tools/dogfs/files/tree_options.h"

#include <algorithm>
#include <utility>

#include <CLI/CLI.hpp>

#include "tools/dogfs/cli/last_name.h"
#include "tools/dogfs/transfer/remote_path.h"

namespace dogfs::tool {

namespace {

// Rejects a pattern that repeats the directory's name. Patterns are relative, so `rm -r /data
// --exclude data/keep` would keep nothing.
Result<void> check_name_not_repeated(const TreeOptions& options,
                                     const std::vector<std::string>& typed) {
  for (const std::string& top : typed) {
    const std::string name = last_name(top) + '/';
    if (name == "./" || name == "/") continue;
    for (const FilterRule& rule : options.rules)
      if (rule.pattern.starts_with(name) && rule.pattern != name)
        return fail(Code::kInvalid,
                    "--{0} '{1}': patterns are relative to {2}; write '/{3}', or '**/{1}' if {2} "
                    "has such a path below it",
                    rule.include ? "include" : "exclude", rule.pattern, top,
                    rule.pattern.substr(name.size()));
  }
  return {};
}

}  // namespace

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

void add_links_option(CLI::App& command, TreeOptions& options) {
  command.add_flag_callback(
      "-l,--links", [&options] { options.links = Symlinks::kKept; },
      "Copy symbolic links as links");
}

Result<PathFilter> parse_filter(const TreeOptions& options, const std::vector<std::string>& typed) {
  for (std::string top : typed) {
    if (top.starts_with("dogfs:")) top.erase(0, top.find(':') + 1);
    if (is_pattern(top)) top.erase(top.rfind('/', top.find_first_of("*?[")) + 1);
    if (!top.ends_with('/')) top += '/';
    if (top == "/" || !top.starts_with('/')) continue;
    for (const FilterRule& rule : options.rules)
      if (rule.pattern.starts_with(top))
        return fail(Code::kInvalid,
                    "--{0} '{1}': patterns are relative to {2}; write '/{3}', or '.{1}' if {2} has "
                    "such a path below it",
                    rule.include ? "include" : "exclude", rule.pattern, top,
                    rule.pattern.substr(top.size()));
  }
  return PathFilter::parse(options.rules);
}

Result<SourceFilter> SourceFilter::parse(const TreeOptions& options,
                                         const std::vector<std::string>& typed) {
  TRY(rules, parse_filter(options, typed));
  SourceFilter filter;
  filter.filter_ = std::move(rules);
  filter.filters_names_ = typed.size() > 1 || std::ranges::any_of(typed, is_pattern);
  if (!filter.filters_names_) TRY_VOID(check_name_not_repeated(options, typed));
  return filter;
}

bool SourceFilter::takes_file(const std::string& source) const {
  return filter_.takes(last_name(source), false);
}

PathFilter SourceFilter::below(const std::string& source) const {
  const std::string name = last_name(source);
  return filters_names_ && name != "." && name != ".." ? filter_.for_source(name) : filter_;
}

}  // namespace dogfs::tool
