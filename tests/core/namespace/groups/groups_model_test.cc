// Compares a partitioned namespace with one that is never split.
#include <iterator>

#include "tests/core/namespace/cluster_fixture.h"
#include "tests/core/namespace/groups/random_user.h"
#include "tests/core/namespace/posix/posix_fixture.h"

#include "tests/doctest.h"

namespace dogfs::metadata {
namespace {

constexpr uint64_t kGroupSeeds = 12;
constexpr int kGroupActions = 250;
constexpr int kScanEvery = 50;
constexpr size_t kModelGroupsMax = 5;

GroupId any_group(const GroupsFixture& fs, Random& random) {
  return std::next(fs.groups.begin(), static_cast<ptrdiff_t>(random.below(fs.groups.size())))
      ->first;
}

// Imports the rows of all groups, the root group's first, into a new single state machine.
StateMachine import_of_all_groups(GroupsFixture& fs) {
  const SettingsRow row = fs.groups.at(kRootGroup).tables().settings();
  ClusterFixture fresh(0);
  REQUIRE(fresh.ask(BeginImport{.cluster = row.settings.cluster,
                                .incarnation = row.settings.incarnation,
                                .policy = row.settings.policy,
                                .block_bytes = row.settings.block_bytes,
                                .cell_bytes = row.settings.cell_bytes,
                                .inline_bytes = row.settings.inline_bytes,
                                .next_node = row.next_node,
                                .serves_mounts = row.serves_mounts}));
  uint64_t rows = 0;
  for (auto& [group, machine] : fs.groups) {
    const Snapshot snapshot = machine.freeze();
    std::string position;
    for (bool more = true; more;) {
      const Snapshot::Exported part = snapshot.next_rows(position, 4096);
      more = part.more;
      rows += part.rows.size();
      if (!part.rows.empty()) REQUIRE(fresh.ask(ImportRows{.rows = part.rows}));
    }
  }
  for (;;) {
    const Response response = fresh.ask(FinishImport{.rows = rows});
    REQUIRE_MESSAGE(response.has_value(), (response ? "" : response.error().message));
    if (std::holds_alternative<Done>(*response)) break;
  }
  check_sound(fresh);
  return std::move(fresh.machine);
}

// Returns how many transactions wrote to several groups.
uint64_t compare_with_one_group(uint64_t seed, bool mounts) {
  Random random(seed);
  // A third of the seeds start at the oldest cluster version with groups, and upgrade half way.
  const uint32_t version = seed % 3 == 0 ? kGroupsVersion : kLatestClusterVersion;
  GroupsFixture whole(version);
  GroupsFixture parts(version);
  RandomUser expected(whole);
  RandomUser actual(parts);
  // Directories that are made before a split are placed differently from those made after it.
  const int first_split = seed % 2 == 0 ? 0 : kGroupActions / 4;
  for (int action = 0; action < kGroupActions; ++action) {
    CAPTURE(action);
    const bool may_split = action > first_split && parts.groups.size() < kModelGroupsMax;
    if (action == first_split || (may_split && random.chance(1, 30))) {
      const uint64_t stripe_names = random.below(2) * 3;
      parts.split(any_group(parts, random), stripe_names);
      parts.check();
    }
    if (action == kGroupActions / 2 && version < kLatestClusterVersion)
      for (GroupsFixture* fs : {&whole, &parts})
        REQUIRE(fs->lead(kRootGroup, SetClusterVersion{kLatestClusterVersion}));
    if (mounts && action == (version < kLatestClusterVersion ? kGroupActions / 2 : 10))
      for (GroupsFixture* fs : {&whole, &parts}) REQUIRE(fs->ask(EnableMounts{}));
    parts.first_asked = any_group(parts, random);
    const uint64_t choice = random.next();
    const std::string said = expected.act(choice);
    CAPTURE(said);
    REQUIRE_EQ(actual.act(choice), said);
    parts.check();
    if ((action + 1) % kScanEvery == 0)
      REQUIRE_EQ(actual.describe_state(), expected.describe_state());
  }
  GroupsFixture imported;
  imported.groups.at(kRootGroup) = import_of_all_groups(parts);
  CHECK_EQ(RandomUser(imported).describe_state(), expected.describe_state());
  return parts.joint_writes;
}

TEST_CASE("groups answer as one group does, and so does the import of their export" *
          doctest::test_suite("slow")) {
  uint64_t joint_writes = 0;
  for (uint64_t seed = 1; seed <= kGroupSeeds; ++seed) {
    CAPTURE(seed);
    joint_writes += compare_with_one_group(seed, false);
  }
  CHECK_GT(joint_writes, 5 * kGroupSeeds);
}

TEST_CASE("groups answer mounts as one group does, and so does the import of their export" *
          doctest::test_suite("slow")) {
  for (uint64_t seed = 1; seed <= seeds_to_run(6); ++seed) {
    CAPTURE(seed);
    compare_with_one_group(seed, true);
  }
}

}  // namespace
}  // namespace dogfs::metadata
