#pragma once
// The options that put, get, cp, sync and rm share: --exclude, --include, -v, --bwlimit, --links.
// They are kept as text until the command runs, so that a bad pattern or rate is an ordinary error.
// Plain values, owned by the request of one command.

#include <cstddef>
#include <string>
#include <vector>

#include "core/base/error.h"
#include "tools/dogfs/transfer/path_filter.h"
#include "tools/dogfs/transfer/tree.h"

namespace CLI {
class App;
}

namespace dogfs::tool {

// The options as the user typed them. They live as long as the command.
struct TreeOptions {
  std::vector<FilterRule> rules;
  bool verbose = false;
  std::string rate = "off";
  Symlinks links = Symlinks::kNotKept;
};

void add_tree_options(CLI::App& command, TreeOptions& options);
void add_bwlimit_option(CLI::App& command, TreeOptions& options);
void add_links_option(CLI::App& command, TreeOptions& options);

// Parses the filter rules. A pattern that begins with one of the `typed` paths is kInvalid, since
// patterns are relative and it would match nothing.
Result<PathFilter> parse_filter(const TreeOptions& options, const std::vector<std::string>& typed);

// The filter of a command, for each of its sources.
class SourceFilter {
 public:
  // Also filters the sources' own names if there are several `typed` sources, or if a pattern
  // stands for them: then the user has not chosen each directory. kInvalid: a bad rule.
  static Result<SourceFilter> parse(const TreeOptions& options,
                                    const std::vector<std::string>& typed);

  const PathFilter& rules() const { return filter_; }
  bool takes_file(const std::string& source) const;
  // The filter for a source directory's contents. If its enters("") is false, skip the directory.
  PathFilter below(const std::string& source) const;

 private:
  PathFilter filter_;
  bool filters_names_ = false;
};

}  // namespace dogfs::tool
