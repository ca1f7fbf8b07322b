#include "tools/dogfs/transfer/path_filter.h"

#include <fmt/ranges.h>

#include "tools/dogfs/transfer/selection.h"
#include "tools/dogfs/transfer/sync_plan.h"
#include "tools/dogfs/transfer/throttle.h"

#include "tests/doctest.h"

namespace dogfs::tool {
namespace {

using Words = std::vector<std::string>;

// Builds a path filter from rules: "+pattern" includes, and "-pattern" excludes.
Result<PathFilter> filter_of(const Words& words) {
  std::vector<FilterRule> rules;
  for (const std::string& word : words) rules.push_back({word[0] == '+', word.substr(1)});
  return PathFilter::parse(rules);
}

// Returns the paths that a directory walk would select. A directory ends with a slash.
Tree walked(const Selection& selection, const Words& paths) {
  Tree tree;
  std::string closed;
  for (std::string path : paths) {
    const bool directory = path.ends_with('/');
    if (directory) path.pop_back();
    if (is_below(path, closed)) continue;
    if (directory && !selection.enters(path)) closed = path;
    tree.push_back({.path = path, .directory = directory, .attributes = {}});
  }
  sort_tree(tree);
  return tree;
}

std::string listed(const Tree& tree) {
  Words paths;
  for (const TreeEntry& entry : tree) paths.push_back(entry.path + (entry.directory ? "/" : ""));
  return fmt::to_string(fmt::join(paths, " "));
}

const Words kSample{"a.jpg", "b.log", "d/", "d/c.jpg", "d/t/", "d/t/e.jpg", "d/t/f.log", "t"};

std::string copied(const Words& rules) {
  const Selection selection(filter_of(rules).value(), "/top");
  return listed(selection.to_copy(walked(selection, kSample)));
}

TEST_CASE("a pattern matches at any depth, unless it begins with a slash") {
  CHECK_EQ(copied({"-*.jpg"}), "b.log d/ d/t/ d/t/f.log t");
  CHECK_EQ(copied({"-/*.jpg", "-*.log"}), "d/ d/c.jpg d/t/ d/t/e.jpg t");
  CHECK_EQ(copied({"-t"}), "a.jpg b.log d/ d/c.jpg");
  CHECK_EQ(copied({"-t/"}), "a.jpg b.log d/ d/c.jpg t");
  CHECK_EQ(copied({"-./t"}), "a.jpg b.log d/ d/c.jpg d/t/ d/t/e.jpg d/t/f.log");
  CHECK_EQ(copied({"-t/*"}), "a.jpg b.log d/ d/c.jpg d/t/ t");
  CHECK_EQ(copied({"-d/**"}), "a.jpg b.log d/ t");
  CHECK_EQ(copied({"-d/***"}), "a.jpg b.log t");
  CHECK_EQ(copied({"-d/**/*.jpg"}), "a.jpg b.log d/ d/t/ d/t/f.log t");
  CHECK_EQ(copied({"-**.{jpg,log}"}), "d/ d/t/ t");
}

TEST_CASE("the lists of rsync, rclone and aws s3 select the files that they select there") {
  const std::string photos = "a.jpg d/ d/c.jpg d/t/ d/t/e.jpg";
  CHECK_EQ(copied({"+*.jpg"}), photos);
  CHECK_EQ(copied({"+*/", "+*.jpg", "-*"}), photos);
  CHECK_EQ(copied({"+*.jpg", "-*"}), photos);
  CHECK_EQ(copied({"-*", "+*.jpg"}), photos);
  CHECK_EQ(copied({"-*", "+*/", "+*.jpg"}), photos);
  CHECK_EQ(copied({"-t/", "+*/", "+*.jpg", "-*"}), "a.jpg d/ d/c.jpg");
  CHECK_EQ(copied({"-*", "+*.jpg", "-d/t/*"}), "a.jpg d/ d/c.jpg");
  const std::string but_one_log = "a.jpg d/ d/c.jpg d/t/ d/t/e.jpg d/t/f.log t";
  CHECK_EQ(copied({"+f.log", "-*.log"}), but_one_log);
  CHECK_EQ(copied({"-*.log", "+f.log"}), but_one_log);
  CHECK_EQ(copied({"-d/*", "+d/t/f.log"}), "a.jpg b.log d/ d/t/ d/t/f.log t");
  CHECK_EQ(copied({"+*.jpg", "-d/"}), "a.jpg b.log t");
  CHECK_EQ(copied({"-d", "+*.jpg"}), "a.jpg b.log t");
  for (const Words& rules : {Words{"+d/t/**"}, {"+t/"}, {"-*", "+d/t/*"}, {"+d/t/**", "-*"}})
    CHECK_EQ(copied(rules), "d/ d/t/ d/t/e.jpg d/t/f.log");
}

TEST_CASE("among several sources a directory's own name counts, but no wildcard takes all of it") {
  CHECK_FALSE(filter_of({"-cache"})->for_source("cache").enters(""));
  CHECK(filter_of({"-cache"})->enters(""));
  CHECK_FALSE(filter_of({"-keep/*"})->for_source("keep").takes("a", false));
  CHECK(filter_of({"+logs"})->for_source("logs").takes("a", false));
  CHECK_FALSE(filter_of({"+log*"})->for_source("logs").takes("a", false));
  CHECK(filter_of({"+log*"})->for_source("logs").takes("log.1", false));
}

TEST_CASE("a pattern that can match nothing is refused") {
  for (const std::string rule : {"-", "-/", "+../a", "-a**b", "-{a,{b,c}}"})
    CHECK_MESSAGE(!filter_of({rule}).has_value(), rule);
  std::string many = "-";
  for (int i = 0; i < 40; ++i) many += "{a,b}";
  CHECK_FALSE(filter_of({many}).has_value());
}

TEST_CASE("a sync removes no excluded, reserved or spared entry, however deep") {
  const Selection selection(filter_of({"-*.keep"}).value(), "/");
  Tree to = walked(selection, {".users/", ".users/k", "b/", "b/%s3-versions/", "b/%s3-versions/v",
                               "b/d/", "b/d/%s3-own", "b/d/x", "b/e/", "b/e/1", "b/e/2", "b/e/3/",
                               "f/", "f/a.keep", "f/y", "link/", "link/z"});
  selection.mark_kept(to, {"link"});
  const SyncPlan plan = plan_sync({}, to, {.remove = true});
  CHECK_EQ(listed(plan.extra), "b/d/x b/e/ f/y");
  CHECK_EQ(count_removals(plan, to), 5);
  const SyncPlan onto = plan_sync(walked(selection, {"b", "f"}), to, {.remove = true});
  CHECK_EQ(listed(onto.blocked), "b f");
  CHECK_EQ(count_removals(onto, to), 0);
}

TEST_CASE("a rate without a unit counts KiB") {
  CHECK_EQ(parse_rate("100").value(), 102400);
  CHECK_EQ(parse_rate("1.5MiB/s").value(), 1572864);
  CHECK_EQ(parse_rate("10B").value(), 10);
  CHECK_EQ(parse_rate("0").value(), 0);
  for (const char* text : {"", "fast", "-1", "0.1B"})
    CHECK_MESSAGE(!parse_rate(text).has_value(), text);
}

}  // namespace
}  // namespace dogfs::tool
