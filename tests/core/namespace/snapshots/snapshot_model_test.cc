// Checks that each tree snapshot keeps its original contents through random operations, splits,
// pruning, copies, recoveries and imports.

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "core/namespace/recovery/reconciled_groups.h"
#include "core/namespace/store/tables.h"

#include "tests/core/namespace/cluster_fixture.h"
#include "tests/core/namespace/groups/random_user.h"
#include "tests/core/namespace/posix/posix_fixture.h"
#include "tests/core/namespace/snapshots/snapshot_fixture.h"

#include "tests/doctest.h"

namespace dogfs::metadata {
namespace {

using SnapshotReader = std::function<QueryResponse(const Query&)>;
struct ShownEntry {
  bool is_file = false;
  std::string attributes;
  std::string below;  // the bytes of a file; the keys below a directory
};
using ShownTree = std::map<std::string, ShownEntry>;

template <class Kind>
Kind shown_answer(const SnapshotReader& read, const Query& query) {
  QueryResponse response = read(query);
  REQUIRE_MESSAGE(response.has_value(), (response ? "" : response.error().message));
  return std::get<Kind>(*std::move(response));
}

// Describes a file's bytes independently of how its row stores them.
std::string shown_bytes(const SnapshotReader& read, const std::string& path) {
  const auto found =
      shown_answer<FileLocation>(read, LocateQuery{.path = path, .knows_pieces = true});
  std::string words = fmt::format("{} {}", found.length, found.content);
  for (const LocatedPiece& piece : found.pieces) words += piece.content;
  std::erase(words, '\0');
  std::map<uint64_t, uint64_t> bytes;
  for (const LocatedBlock& block : found.blocks) bytes[block.block.value] += block.length;
  for (const auto& [block, length] : bytes) words += fmt::format(" {}:{}", block, length);
  return words;
}

std::string shown_keys(const SnapshotReader& read, const std::string& path, bool versions) {
  const size_t end = path.find('/', 1);
  ObjectsQuery query{
      {path.substr(1, end - 1)}, {.delimiter = versions ? "" : "/", .limit = 3}, versions};
  if (end != std::string::npos) query.range.prefix = path.substr(end + 1) + '/';
  for (std::string words;;) {
    const auto page = shown_answer<KeyListing>(read, query);
    for (const ObjectVersion& object : page.objects)
      words += fmt::format("{} {} {} {};", object.key, object.version, object.etag, object.latest);
    for (const std::string& prefix : page.prefixes) words += prefix + ';';
    if (!page.more) return words;
    query.range.after = page.last;
    query.range.after_id = page.last_id;
  }
}

void add_shown(const SnapshotReader& read, const std::string& path, ShownTree& tree) {
  CAPTURE(path);
  const auto found = shown_answer<Attributes>(read, StatQuery{path});
  ShownEntry& entry = tree[path] = {found.kind == EntryKind::kFile, {}, {}};
  entry.attributes = fmt::format("{} {} {} {:o}", found.id, found.changes, found.length,
                                 found.inode.mode.value_or(0));
  const InodeName inode{{found.home, found.id}, {}, {path}};
  const auto by_id = shown_answer<InodeFound>(read, InodeQuery{.inode = inode});
  REQUIRE(by_id.obstacle == Obstacle::kNone);
  entry.below = entry.is_file
                    ? shown_bytes(read, path)
                    : fmt::format("{} {}", by_id.opening.path, by_id.status.changed.nanoseconds);
  if (entry.is_file) return;
  if (path != "/" && !path.contains('%'))
    entry.below += shown_keys(read, path, false) + shown_keys(read, path, true);
  for (ListQuery query{.path = path, .limit = 3};;) {
    const auto page = shown_answer<Listing>(read, query);
    for (const ListEntry& below : page.entries)
      add_shown(read, (path == "/" ? "" : path) + '/' + below.name, tree);
    if (!page.more) return;
    query.after = page.entries.back().name;
  }
}

StateMachine saved_and_loaded(const Snapshot& saved) {
  StateMachine machine;
  auto restore = machine.begin_restore();
  std::string position;
  while (const auto piece = saved.next_piece(position, 4096)) REQUIRE(restore.add(*piece));
  REQUIRE(restore.finish());
  return machine;
}

class SnapshotModel {
 public:
  explicit SnapshotModel(uint64_t seed) : random_(seed) {
    if (seed % 2 == 0) fs_.split(kRootGroup);
    for (int action = 1; action <= 400; ++action) {
      CAPTURE(action);
      if (action == 40 && seed % 3 != 0) REQUIRE(fs_.ask(EnableMounts{}));
      fs_.first_asked = any_group();
      user_.act(random_.next());
      if (action > 30) act(random_.below(80));
    }
    for (const auto& [number, tree] : trees_) verify(fs_, number);
    import();
    for (const auto& [number, tree] : trees_) fs_.drop(number);
    fs_.tidy_up();
    fs_.check();
    CHECK_EQ(fs_.total(&Counters::old_rows) + fs_.total(&Counters::held_bytes), 0);
  }

 private:
  template <class Map>
  const auto& any_of(const Map& all) {
    return *std::next(all.begin(), static_cast<ptrdiff_t>(random_.below(all.size())));
  }
  GroupId any_group() { return any_of(fs_.groups).first; }
  SnapshotReader present() { return std::bind_front(&GroupsFixture::read, &fs_); }

  void act(uint64_t choice) {
    if (choice < 3) return take();
    if (choice == 3 && fs_.groups.size() < 5) fs_.split(any_group(), random_.below(2) * 2);
    if (trees_.empty()) return;
    const SnapshotNumber number = any_of(trees_).first;
    if (choice == 4 || trees_.size() > 4) {
      verify(fs_, number);
      fs_.drop(number);
      trees_.erase(number);
    } else if (choice == 5) {
      StateMachine& machine = fs_.groups.at(any_group());
      const uint64_t digest = machine.digest();
      machine = saved_and_loaded(machine.freeze());
      REQUIRE_EQ(machine.digest(), digest);
    } else if (choice == 6 && fs_.groups.size() > 1) {
      recover();
    } else if (choice < 10) {
      compare(number, trees_.rbegin()->first);
    } else if (choice < 16) {
      fs_.tidy_up();
    } else if (choice < 24) {
      copy(number);
    } else if (choice < 32) {
      const GroupId group = any_group();
      earlier_.insert_or_assign(group, fs_.groups.at(group).freeze());
    }
  }

  void take() {
    static constexpr const char* kTops[] = {"/",      "/",      "/d0",       "/d1",
                                            "/d0/d1", "/plain", "/versioned"};
    const std::string top = kTops[random_.below(std::size(kTops))];
    const auto found = fs_.read(StatQuery{top});
    if (found && std::get<Attributes>(*found).kind == EntryKind::kDirectory)
      add_shown(present(), top, trees_[fs_.take(top)]);
  }

  void verify(SnapshotFixture& fs, SnapshotNumber number) {
    const ShownTree& expected = trees_.at(number);
    ShownTree found;
    add_shown(std::bind_front(&SnapshotFixture::read_at, &fs, number), expected.begin()->first,
              found);
    for (const auto& entry : expected) {
      const std::string& path = entry.first;
      CAPTURE(path);
      REQUIRE_EQ(found[path].attributes, entry.second.attributes);
      REQUIRE_EQ(found[path].below, entry.second.below);
    }
    REQUIRE_EQ(found.size(), expected.size());
  }

  void copy(SnapshotNumber number) {
    const auto& [path, entry] = any_of(trees_.at(number));
    if (!entry.is_file) return;
    const std::string to = fmt::format("/d{}/f1", random_.below(3));
    const Response copied = fs_.copy_out(number, path, to);
    if (copied) {
      REQUIRE_EQ(shown_bytes(present(), to), entry.below);
      return fs_.check();
    }
    const Error& error = copied.error();
    REQUIRE_MESSAGE((error.is(ErrorReason::kQuota) || error.message.contains("directory")),
                    error.message);
  }

  // Each difference must be reported, or be below a directory that was added, removed or replaced.
  void compare(SnapshotNumber from, SnapshotNumber to) {
    ShownTree before = trees_.at(from), after = trees_.at(to);
    const std::string top = before.begin()->first;
    if (after[top].attributes != before[top].attributes) return;
    const auto changes = fs_.changes(from, {top, to});
    for (const auto& [path, entry] : after) before[path];
    for (const auto& entry : before) {
      const auto names = [&](const SnapshotChange& change) {
        return change.in_place ? change.path == entry.first
                               : is_at_or_below(entry.first, change.path);
      };
      if (is_at_or_below(entry.first, top) &&
          entry.second.attributes != after[entry.first].attributes)
        REQUIRE_MESSAGE(std::ranges::any_of(changes, names), entry.first);
    }
  }

  // Rolls some groups back, reconciles them, and checks the snapshots that all groups still have.
  void recover() {
    SnapshotFixture torn;
    for (auto& [id, machine] : fs_.groups) {
      const bool lags = earlier_.contains(id) && random_.chance(1, 2);
      torn.groups[id] = saved_and_loaded(lags ? earlier_.at(id) : machine.freeze());
    }
    std::vector<SnapshotNumber> surviving;
    for (const auto& [number, tree] : trees_) {
      const auto has_it = [&](const auto& group) {
        return group.second.tables().local().snapshots().records.contains(number);
      };
      if (std::ranges::all_of(torn.groups, has_it)) surviving.push_back(number);
    }
    auto reunion = reconcile_groups(torn.groups);
    REQUIRE_MESSAGE(reunion.has_value(), (reunion ? "" : reunion.error().message));
    for (auto& [id, tables] : reunion->groups)
      torn.groups.at(id) = {std::move(tables), torn.groups.at(id).applied().next()};
    INFO("after a recovery");
    torn.tidy_up();
    for (const SnapshotNumber number : surviving) verify(torn, number);
  }

  void import() {
    const SettingsRow row = fs_.groups.at(kRootGroup).tables().settings();
    ClusterFixture fresh(0);
    REQUIRE(fresh.ask(BeginImport{.cluster = row.settings.cluster,
                                  .incarnation = row.settings.incarnation,
                                  .policy = row.settings.policy,
                                  .block_bytes = row.settings.block_bytes,
                                  .cell_bytes = row.settings.cell_bytes,
                                  .inline_bytes = row.settings.inline_bytes,
                                  .next_node = row.next_node,
                                  .serves_mounts = row.serves_mounts}));
    for (auto& [group, machine] : fs_.groups) {
      std::string position;
      for (Snapshot::Exported part{{}, true}; part.more;) {
        part = machine.freeze().next_rows(position, 1 << 16);
        REQUIRE(fresh.ask(ImportRows{.rows = part.rows}));
      }
    }
    while (fresh.machine.tables().settings().importing)
      REQUIRE(fresh.ask(FinishImport{.rows = fresh.machine.tables().settings().imported}));
    SnapshotFixture imported;
    imported.groups.at(kRootGroup) = std::move(fresh.machine);
    imported.split(kRootGroup, 2);
    INFO("after an import");
    imported.tidy_up();
    for (const auto& [number, tree] : trees_) verify(imported, number);
  }

  Random random_;
  SnapshotFixture fs_;
  RandomUser user_{fs_};
  std::map<SnapshotNumber, ShownTree> trees_;
  std::map<GroupId, Snapshot> earlier_;
};

}  // namespace

TEST_CASE("a tree snapshot shows its moment for as long as it exists, and then leaves nothing" *
          doctest::test_suite("slow")) {
  for (uint64_t seed = 1; seed <= seeds_to_run(6); ++seed) {
    CAPTURE(seed);
    const SnapshotModel model(seed);
  }
}

}  // namespace dogfs::metadata
