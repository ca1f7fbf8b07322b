// Tests that object versions in the format before kObjectRowsVersion read the same before, during
// and after their migration.
#include "core/base/random.h"
#include "core/namespace/api/objects/key_path.h"

#include "tests/core/namespace/objects/object_fixture.h"

#include "tests/doctest.h"

namespace dogfs::metadata {
namespace {

Keep old_keep(const std::string& key, const std::string& marker = {}) {
  return {.directory = fmt::format("/b/{}/{}/{}", kOldVersions, key, kOwnObject),
          .unversioned = true,
          .marker = marker};
}

// Stores an object version in the old format, using `id` as both its version id and its ETag.
void put_old(ObjectFixture& fs, const std::string& key, const std::string& id) {
  const Labels labels{{LabelKind::kXattr, std::string(kVersionLabel), id},
                      {LabelKind::kHeader, std::string(kEtagLabel), id}};
  REQUIRE(fs.ask(PutInline{.path = "/b/" + key,
                           .content = id,
                           .attributes = {.labels = labels},
                           .keep = old_keep(key)}));
}

bool move_some(ObjectFixture& fs) {
  return std::get<StepTaken>(fs.lead(MoveVersions{.limit = 1}).value()).more;
}

TEST_CASE("old versions keep their ids and their order after every step of the move") {
  Random random(11);
  for (int round = 0; round < 20; ++round) {
    ObjectFixture fs("Enabled", kObjectRowsVersion - 1);
    REQUIRE(fs.make_directory("/b/d"));
    std::vector<std::pair<std::string, std::string>> ids;
    for (int i = 0; i < 30; ++i) {
      const std::string key = std::array{"a", "a-", "d/a", "d/b", "e"}[random.below(5)];
      const std::string id = fmt::format("{:032x}", random.next());
      ids.emplace_back(key, id);
      if (random.chance(3, 4)) {
        put_old(fs, key, id);
      } else {
        REQUIRE(fs.ask(Remove{.path = "/b/" + key, .keep = old_keep(key, id)}));
      }
    }
    const std::string before = fs.versions();
    fs.upgrade();
    for (bool more = true; more;) {
      more = move_some(fs);
      REQUIRE_EQ(fs.versions(static_cast<uint32_t>(random.between(1, 7))), before);
      for (const auto& [key, id] : ids) REQUIRE_EQ(fs.find(key, id).value().version, id);
      check_sound(fs);
      fs.machine = copy_through_snapshot(fs.machine, 4096).value();
    }
    CHECK_FALSE(fs.machine.stat(fmt::format("/b/{}", kOldVersions)));
  }
}

TEST_CASE("a write moves the old versions of its key first") {
  ObjectFixture fs("Enabled", kObjectRowsVersion - 1);
  for (const char* id : {"v1", "v2", "v3"}) put_old(fs, "k", id);
  fs.upgrade();
  fs.put_object("k", "new");
  fs.delete_object("k", "v2");
  CHECK_EQ(fs.versions(), "k=new k=v3 k=v1");
  CHECK_FALSE(fs.machine.stat(fmt::format("/b/{}", kOldVersions)));
  check_sound(fs);
}

TEST_CASE("of several null versions, those with bytes stay") {
  ObjectFixture fs("Suspended", kObjectRowsVersion - 1);
  put_old(fs, "k", "null");
  REQUIRE(fs.ask(Remove{.path = "/b/k", .keep = old_keep("k")}));
  put_old(fs, "k", "null");
  CHECK_EQ(fs.versions(1000), "k=null k=! k=null");
  fs.upgrade();
  CHECK_FALSE(move_some(fs));
  CHECK_EQ(fs.versions(1), "k=null k=null");
  check_sound(fs);
}

TEST_CASE("a key whose file was removed natively does not come back") {
  ObjectFixture fs("Enabled", kObjectRowsVersion - 1);
  for (const char* id : {"v1", "v2"}) put_old(fs, "k", id);
  REQUIRE(fs.remove("/b/k"));
  fs.upgrade();
  CHECK_FALSE(move_some(fs));
  CHECK_EQ(fs.versions(), "k=! k=v1");
  CHECK_EQ(fs.keys(), "");
  check_sound(fs);
}

}  // namespace
}  // namespace dogfs::metadata
