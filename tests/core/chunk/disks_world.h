#pragma once
// A chunk server's directories on simulated disks that fail one by one, for the tests of Disks. The
// names have a namespace of their own, because other tests of this folder use them, too.

#include <set>
#include <string>
#include <vector>

#include "core/base/limits.h"
#include "core/chunk/append_disks.h"
#include "core/chunk/disks.h"
#include "core/chunk/shard_move.h"
#include "core/env/deadline.h"
#include "core/env/nursery.h"
#include "sim/world/disk_image.h"

#include "tests/core/chunk/append_world.h"
#include "tests/core/chunk/store_world.h"

#include "tests/doctest.h"

namespace dogfs::chunk::disks_test {

inline constexpr StripeShape kShape{2, 1, 300};
inline const std::string kBlock = block_text(1000, 1);

inline ShardName shard(uint64_t block) { return {BlockId(block), 1, Generation(1)}; }

std::string code_of(const auto& result) {
  return std::string(result ? "ok" : code_name(result.error().code));
}

// A disk with its own free space, whose operations can be made to fail.
class OwnDisk final : public Disk {
 public:
  OwnDisk(Disk& under, uint64_t free_bytes) : free_bytes(free_bytes), watched_(under, watch) {}
  Task<Result<std::unique_ptr<File>>> open(std::string path, OpenMode mode) override {
    return watched_.open(path, mode);
  }
  Task<Result<void>> rename(std::string from, std::string to) override {
    return watched_.rename(from, to);
  }
  Task<Result<void>> remove(std::string path) override { return watched_.remove(path); }
  Task<Result<std::vector<DirectoryEntry>>> list(std::string directory) override {
    return watched_.list(directory);
  }
  Task<Result<void>> make_directory(std::string path) override {
    return watched_.make_directory(path);
  }
  Task<Result<void>> sync_directory(std::string directory) override {
    return watched_.sync_directory(directory);
  }
  Task<Result<Space>> space() override {
    CO_TRY_VOID(co_await watched_.space());
    co_return Space{free_bytes * 2, free_bytes, free_files, device};
  }
  void abandon(const std::string& directory) override { watched_.abandon(directory); }
  // Makes every later operation fail with `code`.
  void fail(Code code) {
    watch.decide = [code](uint64_t, Act) { return DiskWatch::Fault{{code, "it is broken"}}; };
  }

  uint64_t free_bytes;
  uint64_t free_files = UINT64_MAX;
  uint64_t device = 0;
  DiskWatch watch;

 private:
  WatchedDisk watched_;
};

// Several disks on one host, which keep their bytes from one run of a script to the next.
class DisksWorld {
 public:
  using Script = std::function<Task<>(Env&, Disks&, std::vector<std::unique_ptr<OwnDisk>>&)>;

  // Runs `script` on the given directories ("0", "1", ...). A new server formats them first.
  void run(std::vector<std::string> directories, Script script, bool replace_lost = false,
           ClusterId cluster = kCluster) {
    world.run([&](Env& env) { return main(env, directories, script, replace_lost, cluster); });
  }
  // Deletes every file in the directory, as if its disk were lost.
  void lose(const std::string& directory) {
    auto& image = world.host().disk_image();
    for (const auto& file : image.files())
      if (file.starts_with(directory + "/")) CHECK(image.remove(file));
  }
  std::string opened;  // the result of open(): "ok" or an error code's name

  StoreWorld world;

 private:
  Task<> main(Env& env, std::vector<std::string> names, Script script, bool replace_lost,
              ClusterId cluster) {
    std::vector<std::unique_ptr<OwnDisk>> disks;
    DisksOptions options{.directories = {}, .replace_lost = replace_lost};
    for (const auto& name : names) {
      disks.push_back(std::make_unique<OwnDisk>(env.disk(), limits::kGiB));
      options.directories.push_back({.path = name, .disk = disks.back().get()});
    }
    Disks all(env, std::move(options));
    const auto known = co_await all.identify();
    opened = code_of(known);
    if (!known) co_return;
    const StoreIdentity identity = known->value_or(StoreIdentity{cluster, kNode, StoreId(99)});
    if (!*known) {
      CHECK_EQ(code_of(co_await all.prepare()), "ok");
      CHECK_EQ(code_of(co_await all.format(identity)), "ok");
    }
    opened = code_of(co_await all.open(identity));
    if (opened == "ok") co_await script(env, all, disks);
  }
};

using OwnDisks = std::vector<std::unique_ptr<OwnDisk>>;

inline Task<> put_blocks(Disks& disks, uint64_t from, uint64_t to) {
  for (uint64_t block = from; block < to; ++block) {
    const auto stored = co_await put(disks, shard(block), kShape, kBlock);
    CHECK_EQ(code_of(stored), "ok");
  }
}

// Counts correct shards. The rest must fail with "io" if a directory is down, else "not_found".
inline Task<uint64_t> count_right(Disks& disks, uint64_t to) {
  const bool away = disks.failures() > 0 || !disks.missing().empty();
  uint64_t right = 0;
  for (uint64_t block = 1; block < to; ++block) {
    const auto bytes = co_await get(disks, shard(block));
    if (bytes && *bytes == shard_bytes(kShape, kBlock, 1)) ++right;
    if (bytes) continue;
    const auto read = co_await disks.read(shard(block), 0, 1);
    CHECK_EQ(code_of(read), away ? "io" : "not_found");
  }
  co_return right;
}

inline Task<> put_forty(Env&, Disks& disks, OwnDisks&) {
  CHECK_EQ(disks.failures(), 0u);
  co_await put_blocks(disks, 1, 41);
}

inline Task<> end_when_failed(Disks& disks, std::string& ended) {
  ended = code_of(co_await disks.run());
}

// Wraps `script` so that Disks::run() monitors the disks meanwhile.
inline DisksWorld::Script while_watched(DisksWorld::Script script) {
  return [script](Env& env, Disks& disks, OwnDisks& own) -> Task<> {
    std::string ended = "runs";
    co_await nursery(env, [&](Nursery& children) {
      children.spawn(end_when_failed(disks, ended));
      return script(env, disks, own);
    });
    CHECK_EQ(ended, "runs");
  };
}

}  // namespace dogfs::chunk::disks_test
