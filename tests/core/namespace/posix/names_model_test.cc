// Hard links, renames and removals against a model of POSIX, in one group and in several.
#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "tests/core/namespace/posix/posix_fixture.h"

#include "tests/doctest.h"

namespace dogfs::metadata {
namespace {

class NameModel {
 public:
  explicit NameModel(uint64_t seed) : random_(seed), splits_(seed % 3 != 0) {
    if (splits_) fs_.split(kRootGroup);
    if (seed % 2 == 0) fs_.must(SetTrash{.seconds = 100});
    names_["/top"] = new_node(true, fs_.status("/top").file);
  }

  void step() {
    fs_.wall.nanoseconds += 1000;
    fs_.first_asked = fs_.owner_of(Slot(static_cast<uint16_t>(random_.next())));
    const std::string path = any_path();
    CAPTURE(path);
    switch (random_.below(20)) {
      case 0:
      case 1: create(path, true); break;
      case 2:
      case 3:
      case 4: create(path, false); break;
      case 5:
      case 6:
      case 7:
      case 8: link(any_name(), path); break;
      case 9:
      case 10: remove(random_.chance(1, 4) ? path : any_name(), random_.chance(1, 4)); break;
      case 11:
      case 12:
      case 13: move(any_name(), path); break;
      case 14: remove_tree(any_name()); break;
      case 15: replace(path); break;
      case 16: splits_&& fs_.groups.size() < 4 ? fs_.split_any(random_) : fs_.restart(); break;
      default: change_file(any_name());
    }
    fs_.check_all();
    compare();
  }

  void check_all_is_freed() {
    fs_.must(Remove{.path = "/top", .recursive = true, .forever = true});
    if (fs_.read(StatQuery{"/.trash"})) fs_.must(Remove{"/.trash", true, true});
    fs_.clean_up();
    fs_.check_all();
    CHECK_EQ(fs_.count_rows(Tag::kFile), 0);
    CHECK_EQ(fs_.joined().counters().blocks, 0);
    CHECK_LE(fs_.count_rows(Tag::kTimes), 2);  // only "/" and the packs' directory remain
  }

 private:
  struct Node {
    bool is_directory = false;
    FileHandle id;
    // NOLINTNEXTLINE(readability-redundant-member-init): directories leave the member out
    std::string bytes = {};
    uint32_t mode = InodeStatus::kNoMode;
  };

  size_t new_node(bool is_directory, FileHandle id) {
    nodes_.push_back({is_directory, id});
    return nodes_.size() - 1;
  }
  Node* at(const std::string& path) {
    const auto found = names_.find(path);
    return found == names_.end() ? nullptr : &nodes_[found->second];
  }
  InodeId above(const std::string& path) { return at(path.substr(0, path.rfind('/')))->id.file; }
  std::vector<std::string> below(const std::string& path) const {
    std::vector<std::string> out;
    for (const auto& [name, node] : names_)
      if (name.starts_with(path + "/")) out.push_back(name);
    return out;
  }

  std::string any_path() {
    std::vector<std::string> directories;
    for (const auto& [path, node] : names_)
      if (nodes_[node].is_directory) directories.push_back(path);
    const size_t chosen = random_.chance(1, 3) ? 0 : random_.below(directories.size());
    return fmt::format("{}/{}", directories[chosen], random_.below(5));
  }
  std::string any_name() {
    const std::vector<std::string> all = below("/top");
    return all.empty() ? any_path() : all[random_.below(all.size())];
  }
  // Runs the operation, and requires the result `verdict`. Returns whether it succeeded.
  bool expect(const Operation& operation, const std::string& verdict) {
    CAPTURE(operation_name(operation));
    REQUIRE_EQ(verdict_of(fs_.ask(operation)), verdict);
    return verdict == "ok";
  }

  void create(const std::string& path, bool is_directory) {
    if (expect(CreateEntry{path, above(path), is_directory}, at(path) != nullptr ? "exists" : "ok"))
      names_[path] = new_node(is_directory, fs_.status(path).file);
  }

  void link(const std::string& from, const std::string& to) {
    if (at(from) == nullptr || at(from)->is_directory) return;
    if (expect(LinkEntry{to, above(to), fs_.name(from)}, at(to) != nullptr ? "exists" : "ok"))
      names_[to] = names_[from];
  }

  // Returns why a file or a directory cannot replace the entry at `path`.
  Obstacle replace_refusal_at(const std::string& path, bool is_directory) {
    if (at(path)->is_directory != is_directory)
      return is_directory ? Obstacle::kNotDirectory : Obstacle::kIsDirectory;
    return below(path).empty() ? Obstacle::kNone : Obstacle::kNotEmpty;
  }

  void remove(const std::string& path, bool is_directory) {
    const Obstacle obstacle =
        at(path) == nullptr ? Obstacle::kMissing : replace_refusal_at(path, is_directory);
    if (expect(RemoveEntry{path, above(path), is_directory}, verdict_of(obstacle)))
      names_.erase(path);
  }

  void move(const std::string& from, const std::string& to) {
    const MoveEntry operation{from, above(from), to, above(to)};
    if (at(from) == nullptr) return void(expect(operation, verdict_of(Obstacle::kMissing)));
    if (at(from) == at(to)) return void(expect(operation, "ok"));
    std::string verdict = verdict_of(
        at(to) == nullptr ? Obstacle::kNone : replace_refusal_at(to, at(from)->is_directory));
    if (verdict == "ok" && to.starts_with(from + "/")) verdict = "invalid";
    if (!expect(operation, verdict)) return;
    std::vector<std::string> moved = below(from);
    moved.push_back(from);
    for (const std::string& path : moved)
      names_[to + path.substr(from.size())] = names_.extract(path).mapped();
  }

  void remove_tree(const std::string& path) {
    if (at(path) == nullptr) return;
    fs_.must(Remove{.path = path, .recursive = true, .forever = true});
    fs_.check_all();
    fs_.clean_up();
    for (const std::string& name : below(path)) names_.erase(name);
    names_.erase(path);
  }

  // A put gives the name a new file, and leaves the old file to its other names.
  void replace(const std::string& path) {
    if (at(path) != nullptr && at(path)->is_directory) return;
    const uint32_t mode = at(path) != nullptr ? at(path)->mode : InodeStatus::kNoMode;
    fs_.put(path, "put", 3);
    names_[path] = new_node(false, fs_.status(path).file);
    at(path)->bytes = "put";
    at(path)->mode = mode;
  }

  void change_file(const std::string& path) {
    Node* node = at(path);
    if (node == nullptr || node->is_directory) return;
    if (random_.chance(1, 4)) {
      node->mode = static_cast<uint32_t>(random_.below(0777));
      fs_.must(SetAttributes{.path = path, .mode = static_cast<uint16_t>(node->mode)});
    } else if (random_.chance(1, 4)) {
      node->bytes.resize(node->bytes.size() / 2);
      fs_.must(Truncate{path, node->bytes.size()});
    } else {
      const uint64_t offset = random_.below(node->bytes.size() + 3);
      fs_.write(fs_.name(path), offset, path);
      node->bytes.resize(std::max(node->bytes.size(), offset + path.size()));
      node->bytes.replace(offset, path.size(), path);
    }
  }

  void compare_file(const std::string& path, const InodeStatus& listed) {
    const Node& node = *at(path);
    const auto is_name = [&](const auto& name) { return &nodes_[name.second] == &node; };
    REQUIRE_EQ(listed.links, std::ranges::count_if(names_, is_name));
    REQUIRE_EQ(listed.mode, node.mode);
    REQUIRE_EQ(listed.length, node.bytes.size());
    REQUIRE((listed == fs_.status(path)));
    REQUIRE_EQ(fs_.bytes_of_file(node.id), node.bytes);
  }

  void compare() {
    std::set<std::string> seen{"/top"};
    uint64_t bytes = 0;
    std::set<size_t> counted;
    for (const auto& [directory, node] : names_) {
      if (counted.insert(node).second) bytes += nodes_[node].bytes.size();
      if (!nodes_[node].is_directory) continue;
      const auto page =
          fs_.read(ListQuery{.path = directory, .limit = 10, .directory = nodes_[node].id.file});
      for (const ListEntry& entry : std::get<Listing>(page.value()).entries) {
        const std::string path = directory + "/" + entry.name;
        CAPTURE(path);
        seen.insert(path);
        const InodeStatus& listed = entry.attributes.status.value();
        REQUIRE((at(path) != nullptr && at(path)->id == listed.file));
        if (!listed.is_directory()) compare_file(path, listed);
      }
    }
    REQUIRE_EQ(seen.size(), names_.size());
    REQUIRE_EQ(std::get<DirectoryUse>(fs_.read(UseQuery{"/top"}).value()).use.bytes, bytes);
  }

  Random random_;
  const bool splits_;
  PosixFixture fs_;
  std::vector<Node> nodes_;
  std::map<std::string, size_t> names_;  // indexes into nodes_
};

TEST_CASE("links, renames and removals do what POSIX says, and count each file's bytes once" *
          doctest::test_suite("slow")) {
  for (uint64_t seed = 1; seed <= seeds_to_run(6); ++seed) {
    CAPTURE(seed);
    NameModel model(seed);
    for (int action = 0; action < 150; ++action) {
      CAPTURE(action);
      model.step();
    }
    model.check_all_is_freed();
  }
}

}  // namespace
}  // namespace dogfs::metadata
