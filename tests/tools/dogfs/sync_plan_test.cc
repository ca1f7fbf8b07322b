#include "tools/dogfs/transfer/sync_plan.h"

#include <map>

#include <rapidcheck.h>

#include "tests/doctest.h"

namespace dogfs::tool {
namespace {

constexpr int64_t kOneSecond = 1'000'000'000;

TreeEntry file(std::string path, uint64_t bytes, int64_t modified = 0) {
  return {.path = std::move(path),
          .directory = false,
          .bytes = bytes,
          .attributes = {.mode = {}, .modified = WallTime{modified}}};
}
TreeEntry directory(std::string path) {
  return {.path = std::move(path), .directory = true, .bytes = 0, .attributes = {}};
}

std::vector<std::string> paths(const Tree& tree) {
  std::vector<std::string> out;
  for (const auto& entry : tree) out.push_back(entry.path);
  return out;
}
using Paths = std::vector<std::string>;

TEST_CASE("symbolic links are compared by their targets, and never with files") {
  const auto link = [](std::string path, std::string target, int64_t modified) {
    TreeEntry entry = file(std::move(path), target.size(), modified);
    entry.type = metadata::FileType::kSymlink;
    entry.target = std::move(target);
    return entry;
  };
  const Tree from{file("a", 1), link("b", "x", 0), link("c", "x", 0), link("d", "x", 0)};
  const Tree to{link("a", "x", 0), file("b", 1), link("c", "y", 0), link("d", "x", 9 * kOneSecond)};
  for (const bool compare_bytes : {false, true}) {
    const SyncPlan plan = plan_sync(from, to, {.compare_bytes = compare_bytes});
    CHECK_EQ(paths(plan.files), Paths{"a", "b", "c"});
    CHECK_EQ(plan.same, 1);
  }
}

TEST_CASE("only what differs by size or time is copied, and the rest stays") {
  const Tree from{directory("a"), file("a/same", 5, 7), file("a/size", 5, 7), file("a/time", 5, 7),
                  file("new", 1), directory("nova"),    file("nova/x", 1)};
  const Tree to{directory("a"), file("a/only", 9), file("a/same", 5, 7), file("a/size", 6, 7),
                file("a/time", 5, 7 + 3 * kOneSecond)};
  const SyncPlan plan = plan_sync(from, to, {});
  CHECK_EQ(paths(plan.files), Paths{"a/size", "a/time", "new", "nova/x"});
  CHECK_EQ(paths(plan.directories), Paths{"nova"});
  CHECK_EQ(plan.same, 1);
  CHECK(plan.extra.empty());
  CHECK(plan.conflicting.empty());
  const SyncPlan by_bytes = plan_sync(from, to, {.compare_bytes = true});
  CHECK_EQ(paths(by_bytes.compared), Paths{"a/same", "a/time"});
  CHECK_EQ(paths(by_bytes.files), Paths{"a/size", "new", "nova/x"});
}

TEST_CASE("a tree that is only there is removed as one, and its neighbours are not") {
  const Tree from{file("b", 1)};
  const Tree to{directory("a"), file("a/1", 1), directory("a/2"), file("a/2/3", 1),
                file("a.b", 1), file("b", 1),   file("c", 1)};
  CHECK_EQ(paths(plan_sync(from, to, {.remove = true}).extra), Paths{"a", "a.b", "c"});
}

TEST_CASE("a file and a directory of one name are in each other's way") {
  const Tree files{file("x", 1)};
  const Tree directories{directory("x"), file("x/1", 1)};
  CHECK_EQ(paths(plan_sync(files, directories, {}).blocked), Paths{"x"});
  CHECK_EQ(paths(plan_sync(directories, files, {}).blocked), Paths{"x"});
  CHECK(plan_sync(directories, files, {}).files.empty());
  const SyncPlan to_file = plan_sync(files, directories, {.remove = true});
  CHECK_EQ(paths(to_file.conflicting), Paths{"x"});
  CHECK_EQ(paths(to_file.instead), Paths{"x"});
  CHECK(to_file.files.empty());
  CHECK(to_file.extra.empty());
  const SyncPlan to_directory = plan_sync(directories, files, {.remove = true});
  CHECK_EQ(paths(to_directory.conflicting), Paths{"x"});
  CHECK_EQ(paths(to_directory.instead), Paths{"x", "x/1"});
  CHECK(to_directory.directories.empty());
}

TEST_CASE("a mode that differs is to be set, where both sides have one") {
  const auto with_mode = [](std::string path, std::optional<uint16_t> mode) {
    TreeEntry entry = file(std::move(path), 1, 7);
    entry.attributes.mode = mode;
    return entry;
  };
  const Tree from{with_mode("a", 0755), with_mode("b", 0755), with_mode("c", 04755)};
  const Tree to{with_mode("a", 0644), with_mode("b", {}), with_mode("c", 0755)};
  const SyncPlan plan = plan_sync(from, to, {});
  CHECK_EQ(paths(plan.modes), Paths{"a"});
  CHECK_EQ(plan.same, 3);
  CHECK(plan.files.empty());
}

TEST_CASE("times are the same when one is the other as a coarser file system keeps it") {
  const int64_t time = 1'700'000'000 * kOneSecond + 123'456'789;
  CHECK(is_same_time({time}, {time}));
  CHECK(is_same_time({time}, {time - 89}));
  CHECK(is_same_time({time - 123'456'789}, {time}));
  CHECK(is_same_time({-1}, {-kOneSecond}));
  CHECK_FALSE(is_same_time({time}, {time + 1}));
  CHECK_FALSE(is_same_time({time}, {time + kOneSecond}));
  CHECK_FALSE(is_same_time({time - 123'456'789}, {time + kOneSecond}));
}

// Uses few names, so that two random trees often overlap.
Tree any_tree() {
  std::map<std::string, TreeEntry> entries;
  std::vector<std::string> directories{""};
  for (int i = 0, count = *rc::gen::inRange(0, 12); i < count; ++i) {
    const std::string above = directories[*rc::gen::inRange<size_t>(0, directories.size())];
    const std::string path = above + *rc::gen::element<std::string>("a", "b", "a.b", "a-");
    if (entries.contains(path)) continue;
    const bool is_directory = *rc::gen::arbitrary<bool>();
    entries.emplace(path, is_directory ? directory(path)
                                       : file(path, *rc::gen::inRange(0, 3),
                                              *rc::gen::inRange(0, 2) * kOneSecond));
    if (is_directory) directories.push_back(path + "/");
  }
  Tree tree;
  for (auto& [path, entry] : entries) tree.push_back(std::move(entry));
  sort_tree(tree);
  return tree;
}

void remove_all(std::map<std::string, TreeEntry>& tree, const Tree& gone) {
  for (const auto& entry : gone) {
    RC_ASSERT(tree.erase(entry.path) == 1);
    std::erase_if(tree, [&](const auto& each) { return is_below(each.first, entry.path); });
  }
}

// Adds a file. Its parent directory must exist, and no other entry may be in its way.
void put(std::map<std::string, TreeEntry>& tree, const TreeEntry& entry) {
  const size_t slash = entry.path.rfind('/');
  if (slash != std::string::npos) RC_ASSERT(tree.at(entry.path.substr(0, slash)).directory);
  const auto there = tree.find(entry.path);
  RC_ASSERT(there == tree.end() || (!there->second.directory && !entry.directory));
  tree.insert_or_assign(entry.path, entry);
}

TEST_CASE("any plan that may remove, done in order, makes the trees equal") {
  CHECK(rc::check([] {
    const Tree from = any_tree();
    const Tree to = any_tree();
    const SyncPlan plan = plan_sync(from, to, {.remove = true});
    std::map<std::string, TreeEntry> tree;
    for (const auto& entry : to) tree.emplace(entry.path, entry);
    for (const auto& entry : plan.directories) put(tree, entry);
    for (const auto& entry : plan.files) put(tree, entry);
    remove_all(tree, plan.conflicting);
    for (const auto& entry : plan.instead) put(tree, entry);
    remove_all(tree, plan.extra);
    Tree after;
    for (const auto& [path, entry] : tree) after.push_back(entry);
    sort_tree(after);
    RC_ASSERT(after == from);
    RC_ASSERT(plan.blocked.empty());
  }));
}

}  // namespace
}  // namespace dogfs::tool
