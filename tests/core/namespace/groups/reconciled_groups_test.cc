// Tests the recovery that reconciles metadata groups which stopped at different moments.
#include "core/namespace/recovery/reconciled_groups.h"

#include <span>

#include "core/namespace/partition/join.h"
#include "core/namespace/rules/encryption/key_ring.h"
#include "core/namespace/rules/invariants.h"

#include "tests/core/namespace/groups/random_user.h"
#include "tests/core/namespace/posix/posix_fixture.h"

#include "tests/doctest.h"

namespace dogfs::metadata {
namespace {

constexpr uint64_t kReunionSeeds = 12;
constexpr int kReunionActions = 240;
constexpr int kActionsPerReunion = 20;

using TornMoment = std::map<GroupId, Snapshot>;

TornMoment moment_of(GroupsFixture& fs) {
  TornMoment moment;
  for (auto& [id, machine] : fs.groups) moment.emplace(id, machine.freeze());
  return moment;
}

StateMachine thawed(const Snapshot& snapshot) {
  StateMachine machine;
  auto restore = machine.begin_restore();
  std::string position;
  while (const auto piece = snapshot.next_piece(position, 1 << 16)) REQUIRE(restore.add(*piece));
  REQUIRE(restore.finish());
  return machine;
}

// Replaces the groups with their reconciled states, and returns the changes that were made.
std::vector<std::string> reunite_in_place(GroupsFixture& fs) {
  auto reunion = reconcile_groups(fs.groups);
  REQUIRE_MESSAGE(reunion.has_value(), (reunion ? "" : reunion.error().message));
  for (auto& [id, tables] : reunion->groups)
    fs.groups.at(id) = {std::move(tables), fs.groups.at(id).applied().next()};
  fs.check();
  return reunion->changes;
}

// The named files, each with its length and its content generation, which in-place writes raise.
using PublishedFiles = std::map<FileHandle, std::pair<uint64_t, uint64_t>>;

PublishedFiles published_files(const StateMachine& machine) {
  PublishedFiles files;
  for (Cursor at = machine.tables().local().tree().seek(""); at.valid(); at.next()) {
    const key::Parsed key = *key::parse(at.key());
    if (key.tag != Tag::kFile || peek_file_state(at.value()) != FileState::kPublished) continue;
    const FileRow row = *decode<FileRow>(at.value());
    files[{InodeId(key.id), key::file_of(key.tail)}] = {row.length(), row.cuts};
  }
  return files;
}

struct ReconciliationHistory {
  std::vector<TornMoment> moments;
  std::vector<PublishedFiles> files;
};

// Rolls each group back by up to `lag` actions, and reconciles them. Returns the number of fixes.
size_t tear_and_reunite(const GroupsFixture& present, const ReconciliationHistory& history,
                        size_t lag, Random& random) {
  GroupsFixture torn;
  const size_t last = history.moments.size() - 1;
  for (const auto& [id, machine] : present.groups) {
    size_t moment = random.chance(1, 3) ? last : last - random.below(lag + 1);
    while (!history.moments[moment].contains(id)) ++moment;
    torn.groups[id] = thawed(history.moments[moment].at(id));
  }
  const size_t changes = reunite_in_place(torn).size();

  // A file that existed throughout the rolled-back period must survive the reconciliation.
  const auto kept = published_files(torn.joined());
  for (const auto& [file, bytes] : history.files[last]) {
    const bool settled = std::ranges::all_of(
        std::span(history.files).subspan(last - lag),
        [&](const auto& files) { return files.contains(file) && files.at(file) == bytes; });
    if (!settled || bytes.first == 0) continue;
    REQUIRE(kept.contains(file));
    REQUIRE((kept.at(file) == bytes));
  }
  // A second reconciliation, as after an interrupted recovery, must change nothing.
  REQUIRE(reunite_in_place(torn).empty());
  torn.continue_as_client_of(present);
  RandomUser user(torn);
  for (int action = 0; action < kActionsPerReunion; ++action) user.act(random.next());
  torn.check();
  return changes;
}

TEST_CASE("groups of different moments become one sound namespace, which keeps all settled files" *
          doctest::test_suite("slow")) {
  size_t changes = 0;
  for (uint64_t seed = 1; seed <= kReunionSeeds + seeds_to_run(6); ++seed) {
    CAPTURE(seed);
    Random random(seed);
    GroupsFixture fs;
    if (seed > kReunionSeeds) REQUIRE(fs.ask(EnableMounts{}));
    RandomUser user(fs);
    ReconciliationHistory history;
    for (int action = 1; action <= kReunionActions; ++action) {
      CAPTURE(action);
      if (action == 1 + static_cast<int>(seed % 2) * 15 || (action > 20 && random.chance(1, 70)))
        fs.split(fs.owner_of(Slot(static_cast<uint16_t>(random.next()))), random.below(2) * 3);
      user.act(random.next());
      history.moments.push_back(moment_of(fs));
      history.files.push_back(published_files(fs.joined()));
      if (action % kActionsPerReunion != 0) continue;
      const size_t lag = random.below(std::min<size_t>(history.moments.size(), 120));
      changes += tear_and_reunite(fs, history, lag, random);
    }
  }
  CHECK_GT(changes, kReunionSeeds);
}

TEST_CASE("groups of one moment come out of a reunion as they were") {
  GroupsFixture fs;
  fs.split(fs.split(kRootGroup));
  SUBCASE("without mounts") {}
  SUBCASE("with mounts") { REQUIRE(fs.ask(EnableMounts{})); }
  RandomUser user(fs);
  for (uint64_t action = 1; action <= kReunionActions; ++action) user.act(action);
  const std::string before = user.describe_state();
  CHECK(reunite_in_place(fs).empty());
  CHECK_EQ(user.describe_state(), before);
}

TEST_CASE("a group that missed a rotation and a new key does not leave two master keys") {
  const auto ring_row = [](uint32_t id, uint64_t master) {
    return RingKey{
        .id = id, .name = "default", .fingerprint = id, .master = master, .wrapped = "w"};
  };
  for (const bool root_lags : {true, false}) {
    CAPTURE(root_lags);
    GroupsFixture fs;
    const GroupId upper = fs.split(kRootGroup);
    const GroupId lagging = root_lags ? kRootGroup : upper;
    REQUIRE(fs.ask(ChangeKeyRing{{ring_row(1, 0xa)}, 0}).has_value());
    const TornMoment before = moment_of(fs);
    const std::vector<RingKey> newest{ring_row(1, 0xb), ring_row(2, 0xb)};
    REQUIRE(fs.ask(ChangeKeyRing{newest, 0xa}).has_value());
    fs.groups.at(lagging) = thawed(before.at(lagging));
    reunite_in_place(fs);
    for (const auto& group : fs.groups) {
      const bool is_newest = key_ring(group.second.tables()) == newest;
      CHECK(is_newest);
    }
  }
}

TEST_CASE("there is no reunion without every group") {
  GroupsFixture fs;
  const GroupId upper = fs.split(kRootGroup);
  fs.split(upper);
  fs.groups.erase(upper);
  const auto reunion = reconcile_groups(fs.groups);
  REQUIRE(!reunion.has_value());
  CHECK_EQ(reunion.error().message, fmt::format("no survivor holds group {}", upper));
}

}  // namespace
}  // namespace dogfs::metadata
