// Tests what a restore refuses or reports before its first change. The backups are made up, so that
// they can have any size and date.
#include <map>
#include <string>
#include <vector>

#include "nodes/backup/restore/cluster_restore.h"

#include "tests/nodes/local_cluster.h"

#include "tests/doctest.h"

namespace dogfs::nodes::testing {
namespace {

struct StoreInMemory final : backup::Store {
  Task<Result<void>> put(std::string name, Buffer bytes) override {
    objects[name] = std::move(bytes);
    co_return Result<void>();
  }
  Task<Result<void>> remove(std::string name) override {
    objects.erase(name);
    co_return Result<void>();
  }
  Task<Result<Buffer>> get(std::string name, backup::ObjectRange) override {
    if (!objects.contains(name)) co_return fail(Code::kNotFound, "there is no {}", name);
    co_return objects[name];
  }
  Task<Result<std::vector<backup::StoredObject>>> list(std::string folder) override {
    std::vector<backup::StoredObject> found;
    for (const auto& [name, bytes] : objects)
      if (name.starts_with(folder + '/')) found.push_back({name, bytes.size()});
    co_return found;
  }

  std::map<std::string, Buffer> objects;
};

struct MadeUpBackup : LocalCluster {
  MadeUpBackup() : LocalCluster({.chunks = 3, .policy = "rs-2-1"}) {
    options.report.note = [this](const std::string& text) { notes += text + '\n'; };
  }

  Task<> restore_into(Env& env, Client& client, Result<backup::RestoreSummary>& result) {
    StoreInMemory store;
    backup::Repository repository(env, store, {});
    selection.manifest.taken = WallTime{env.wall_now().nanoseconds + ahead.count()};
    selection.manifest.root = selection.way.front();
    (void)co_await repository.create();
    (void)co_await repository.put_manifest("backups/0000000001-" + repository.new_name(),
                                           encode_manifest(selection.manifest));
    result = co_await backup::restore(repository, client, selection, options);
  }

  Result<backup::RestoreSummary> restore() {
    Result<backup::RestoreSummary> result;
    REQUIRE(run([&](Env& env, Client& client) { return restore_into(env, client, result); }));
    return result;
  }

  backup::RestoreSelection selection{.manifest = {.number = 1, .path = "/"},
                                     .path = "/",
                                     .way = {{.image = {.is_directory = true}}}};
  backup::RestoreOptions options{.saves_target = false};
  Duration ahead{};
  std::string notes;
};

TEST_CASE("a restore that exceeds the disks is refused, also as a dry run") {
  MadeUpBackup rig;
  const uint64_t disk = rig.chunk(1).disk_image().capacity();
  rig.selection.path = "/large";
  rig.selection.way.push_back({.name = "large", .image = {.length = disk}});
  rig.options.dry_run = true;
  CHECK(rig.restore().has_value());
  rig.selection.way.back().image.length = 2 * disk;
  for (const bool dry_run : {true, false}) {
    rig.options.dry_run = dry_run;
    const auto refused = rig.restore();
    REQUIRE(!refused.has_value());
    CHECK(refused.error().is(Code::kNoSpace));
    CHECK(refused.error().message.contains("nothing was changed"));
  }
}

TEST_CASE("a mirror takes a backup from the future only by its number") {
  MadeUpBackup rig;
  rig.options.mirror = true;
  rig.ahead = 10min;
  CHECK(rig.restore().has_value());
  rig.ahead = 48h;
  const auto refused = rig.restore();
  REQUIRE(!refused.has_value());
  CHECK(refused.error().message.contains("--backup 1"));
  rig.selection.is_by_number = true;
  CHECK(rig.restore().has_value());
}

TEST_CASE("a mirror names the primary's settings that the standby lacks") {
  MadeUpBackup rig;
  rig.options.mirror = true;
  rig.selection.manifest.settings = {"a trash of 60 s", "the default storage policy rs-2-1"};
  REQUIRE(rig.restore().has_value());
  CHECK(rig.notes.contains("a trash of 60 s"));
  CHECK(!rig.notes.contains("rs-2-1"));
}

}  // namespace
}  // namespace dogfs::nodes::testing
