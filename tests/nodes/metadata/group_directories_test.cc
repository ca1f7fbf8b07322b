// What becomes of a metadata server whose data directory is not the one that it should be: a part
// of it is missing, its disk was not mounted, or it was restored from a copy.
#include "sim/world/disk_model.h"

#include "tests/nodes/metadata/group_stage.h"

#include "tests/doctest.h"

namespace dogfs::nodes {
namespace {

using DirectoryFiles = std::map<std::string, std::string>;

DirectoryFiles files_of(sim::Host& host) {
  auto& image = host.disk_image();
  DirectoryFiles files;
  for (const auto& path : image.files()) {
    const auto file = image.open(path, OpenMode::kRead);
    REQUIRE(file.has_value());
    const auto bytes = image.read(*file, 0, (*file)->size());
    REQUIRE(bytes.has_value());
    files[path] = std::string(bytes->text());
  }
  return files;
}

void write_files(sim::Host& host, const DirectoryFiles& files) {
  auto& image = host.disk_image();
  std::set<std::string> directories{""};
  for (const auto& [path, bytes] : files) {
    if (const size_t slash = path.find('/'); slash != std::string::npos) {
      const auto made = image.make_directory(path.substr(0, slash));
      REQUIRE((made || made.error().is(Code::kExists)));
      directories.insert(path.substr(0, slash));
    }
    const auto file = image.open(path, OpenMode::kAlways);
    REQUIRE(file.has_value());
    REQUIRE(image.write(*file, 0, Buffer::copy(bytes)).has_value());
    image.sync(*file, image.sync_mark(*file));
  }
  for (const auto& directory : directories)
    REQUIRE(image.sync_directory(directory, image.directory_mark()).has_value());
}

// Gives the machine, which must be off, another disk with these files.
void put_disk(Stage& stage, uint32_t number, const DirectoryFiles& files) {
  stage.server(number).lose_disk();
  write_files(stage.server(number), files);
}

bool keeps_a_log(sim::Host& host) {
  return std::ranges::any_of(host.disk_image().files(), [](const std::string& path) {
    return path.starts_with("damaged-") && path.find("/wal-") != std::string::npos;
  });
}

// Removes the files that begin with `prefix` from the directory of server 2, and puts them back
// when the server has refused to start.
Task<> a_part_is_missing(Stage& stage, std::string prefix) {
  CAPTURE(prefix);
  co_await stage.settled({1, 2, 3});
  co_await stage.must_work("/before-" + prefix.substr(0, 3));
  sim::Host& host = stage.server(2);
  host.crash();
  DirectoryFiles taken;
  for (const auto& [path, bytes] : files_of(host)) {
    if (!path.starts_with(prefix)) continue;
    taken[path] = bytes;
    CHECK(host.disk_image().remove(path).has_value());
  }
  CHECK(!taken.empty());
  const DirectoryFiles left = files_of(host);
  for (int i = 0; i < 2; ++i) {
    stage.start(2);
    co_await stage.env->sleep(5s);
    CHECK(host.process()->ended());
    host.crash();
    CHECK((files_of(host) == left));
  }
  write_files(host, taken);
  stage.start(2);
  const GroupView view = co_await stage.settled({1, 2, 3});
  CHECK_EQ(stage.store(view, 2), first_store(2));
}

Task<> parts_are_missing(Stage& stage) {
  for (const char* prefix : {"identity", "wal/"}) co_await a_part_is_missing(stage, prefix);
}

TEST_CASE("a directory that lost its identity or its log is refused, and stays as it is") {
  Stage().play(parts_are_missing);
}

Task<> a_disk_is_mounted_late(Stage& stage) {
  co_await stage.settled({1, 2, 3});
  co_await stage.must_work("/before");
  stage.server(2).power_off();
  const DirectoryFiles disk = files_of(stage.server(2));
  put_disk(stage, 2, {});
  stage.start(2);
  const GroupView without = co_await stage.replaced(2);
  co_await stage.must_work("/without-its-disk");
  stage.server(2).power_off();
  put_disk(stage, 2, disk);
  stage.start(2);
  GroupView view = without;
  while (stage.store(view, 2) == stage.store(without, 2)) {
    co_await stage.env->sleep(200ms);
    view = co_await stage.settled({1, 2, 3});
  }
  CHECK(keeps_a_log(stage.server(2)));
  stage.server(3).power_off();
  co_await stage.must_work("/after");
  CHECK((co_await stage.client->stat("/without-its-disk")).has_value());
}

TEST_CASE("a server whose disk was not mounted for one start joins, and joins again with it") {
  for (uint64_t seed = 1; seed <= 5; ++seed) {
    CAPTURE(seed);
    Stage(seed).play(a_disk_is_mounted_late);
  }
}

bool somebody_joins(const GroupView& view) {
  return std::ranges::any_of(view.members,
                             [](const GroupMember& member) { return member.part == "joining"; });
}

// The disk is missing just long enough for the empty server to ask to join.
Task<> a_disk_is_away_for_a_moment(Stage& stage) {
  co_await stage.settled({1, 2, 3});
  sim::Host& host = stage.server(2);
  host.power_off();
  const DirectoryFiles disk = files_of(host);
  put_disk(stage, 2, {});
  host.disk_model().set_slow_factor(100);  // so that the server catches up slowly
  stage.start(2);
  for (bool asked = false; !asked; co_await stage.env->sleep(5ms)) {
    const auto view = co_await stage.admin->view();
    asked = view && somebody_joins(*view);
  }
  host.power_off();
  put_disk(stage, 2, disk);
  host.disk_model().set_slow_factor(1);
  stage.start(2);
  const GroupView view = co_await stage.settled({1, 2, 3});
  CHECK_EQ(stage.store(view, 2), first_store(2));
}

TEST_CASE("a server that asked for its own place and is back with its disk keeps it") {
  for (uint64_t seed = 1; seed <= 5; ++seed) {
    CAPTURE(seed);
    Stage(seed).play(a_disk_is_away_for_a_moment);
  }
}

// Server 3 lags. With the restored copy's vote it would be elected, and the entries that servers 1
// and 2 had acknowledged would be lost.
Task<> a_copy_is_restored(Stage& stage) {
  co_await stage.settled({1, 2, 3});
  stage.server(2).power_off();
  const DirectoryFiles copy = files_of(stage.server(2));
  stage.start(2);
  co_await stage.settled({1, 2, 3});
  co_await stage.env->sleep(3s);
  stage.server(3).power_off();
  for (int i = 0; i < 5; ++i) co_await stage.must_work(fmt::format("/acknowledged-{}", i));
  for (const uint32_t number : {1, 2}) stage.server(number).power_off();
  put_disk(stage, 2, copy);
  for (const uint32_t number : {2, 3, 1}) stage.start(number);
  co_await stage.replaced(2);
  CHECK(keeps_a_log(stage.server(2)));
  for (int i = 0; i < 5; ++i)
    CHECK((co_await stage.client->stat(fmt::format("/acknowledged-{}", i))).has_value());
}

TEST_CASE("a directory that was restored from a copy has no vote, and comes back as a new member") {
  for (uint64_t seed = 1; seed <= 10; ++seed) {
    CAPTURE(seed);
    Stage(seed).play(a_copy_is_restored);
  }
}

Task<> a_copy_of_this_start_is_restored(Stage& stage) {
  const GroupView view = co_await stage.settled({1, 2, 3});
  const uint32_t number = view.leader.value % kFirstServers + 1;
  const DirectoryFiles copy = files_of(stage.server(number));
  for (int i = 0; i < 5; ++i) co_await stage.must_work(fmt::format("/acknowledged-{}", i));
  co_await stage.settled({1, 2, 3});
  stage.server(number).power_off();
  put_disk(stage, number, copy);
  stage.start(number);
  co_await stage.replaced(number);
}

TEST_CASE("a copy that was made while the server ran is known by what the leader knows it held") {
  Stage().play(a_copy_of_this_start_is_restored);
}

}  // namespace
}  // namespace dogfs::nodes
