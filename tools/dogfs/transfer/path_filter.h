#pragma once
// PathFilter: the entries of a tree that --exclude and --include leave to a command. Pure; a value.
// Paths are relative to the directory that the command names, as in "a/b"; "" is that directory.
//
// rsync lets the first matching rule decide, and aws s3 the last. A list that begins with '*' or
// ends with a narrower --include makes no sense for rsync, so it is read as aws s3 reads it. All
// other lists are read as rsync reads them. A list without --exclude takes only the matching files,
// as in rclone. The manual (files.md) has the syntax of patterns.

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/error.h"

namespace dogfs::tool {

struct FilterRule {
  bool include = false;
  std::string pattern;
};

class PathFilter {
 public:
  // A filter that accepts everything.
  PathFilter() = default;
  // `rules` are in command-line order. kInvalid: a pattern that can match nothing.
  static Result<PathFilter> parse(std::span<const FilterRule> rules);

  bool empty() const { return rules_.empty(); }
  // Whether unmatched files are ambiguous: there are include and exclude rules, but no '*' rule.
  bool leaves_rest_open() const;

  // For a directory that is one of several sources: patterns may also begin with its name.
  PathFilter for_source(std::string name) const;

  // Whether the filter accepts this entry, given that the directories above it were entered.
  bool takes(std::string_view path, bool directory) const;
  // Whether anything in the directory may be taken.
  bool enters(std::string_view directory) const;

 private:
  struct Rule {
    bool include = false;
    bool directories_only = false;
    bool matches_all = false;
    std::vector<std::string> names;  // the pattern's components; "**" matches any number of them
  };

  static Result<Rule> parse_rule(bool include, std::string_view pattern);
  bool matches(const Rule& rule, std::string_view path, bool directory, size_t depth_min) const;
  std::vector<Rule>::const_iterator deciding_rule(std::string_view path, bool directory) const;

  std::vector<Rule> rules_;  // in order of precedence, highest first
  bool last_decides_ = false;
  bool has_include_ = false;
  bool has_exclude_ = false;
  std::string source_name_;
};

}  // namespace dogfs::tool
