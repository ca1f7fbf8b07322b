#include "core/chunk/disks.h"

#include <set>
#include <string>
#include <vector>

#include "core/base/limits.h"
#include "core/chunk/append_disks.h"
#include "core/chunk/shard_move.h"
#include "core/env/deadline.h"
#include "core/env/nursery.h"
#include "sim/world/disk_image.h"

#include "tests/core/chunk/append_world.h"
#include "tests/core/chunk/store_world.h"

#include "tests/doctest.h"

namespace dogfs::chunk {
namespace {

constexpr StripeShape kShape{2, 1, 300};
const std::string kBlock = block_text(1000, 1);

ShardName shard(uint64_t block) { return {BlockId(block), 1, Generation(1)}; }

std::string code_of(const auto& result) {
  return std::string(result ? "ok" : code_name(result.error().code));
}

// A disk of a size of its own, some of whose operations fail.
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
  // Every operation, from now on.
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

// So many disks on one host, which keep their bytes from one run of a script to the next.
class DisksWorld {
 public:
  using Script = std::function<Task<>(Env&, Disks&, std::vector<std::unique_ptr<OwnDisk>>&)>;

  // The directories "0", "1", ... are given; those of a new server are formatted.
  void run(std::vector<std::string> directories, Script script, bool replace_lost = false,
           ClusterId cluster = kCluster) {
    world.run([&](Env& env) { return main(env, directories, script, replace_lost, cluster); });
  }
  // The whole directory is gone.
  void lose(const std::string& directory) {
    auto& image = world.host().disk_image();
    for (const auto& file : image.files())
      if (file.starts_with(directory + "/")) CHECK(image.remove(file));
  }
  std::string opened;  // how open() ended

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

Task<> put_blocks(Disks& disks, uint64_t from, uint64_t to) {
  for (uint64_t block = from; block < to; ++block) {
    const auto stored = co_await put(disks, shard(block), kShape, kBlock);
    CHECK_EQ(code_of(stored), "ok");
  }
}

// The others are out of reach while a directory is away, and not here when none is.
Task<uint64_t> count_right(Disks& disks, uint64_t to) {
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

Task<> put_forty(Env&, Disks& disks, OwnDisks&) {
  CHECK_EQ(disks.failures(), 0u);
  co_await put_blocks(disks, 1, 41);
}

TEST_CASE("shards are spread over the disks, and all of them are found again") {
  DisksWorld world;
  world.run({"0", "1", "2"}, put_forty);
  world.run({"2", "0", "1"}, [](Env&, Disks& disks, OwnDisks&) -> Task<> {
    CHECK_EQ(disks.identity().store.value, 99u);
    CHECK_EQ(disks.shard_count(), 40u);
    for (size_t i = 0; i < 3; ++i) CHECK_GT(disks.store(i)->shard_count(), 4u);
    CHECK_EQ(co_await count_right(disks, 41), 40u);
    // Pages of a listing go through the disks as through one.
    std::vector<ShardName> listed;
    for (ShardName after;;) {
      const auto page = co_await disks.list(after, 7);
      if (page.empty()) break;
      for (const auto& each : page) listed.push_back(each.name);
      after = listed.back();
    }
    CHECK_EQ(listed.size(), 40u);
    CHECK(std::ranges::is_sorted(listed));
  });
}

// The n-th operation of one of the two disks fails, before or after it has happened.
Task<> move_with_a_fault(Env& env, Disks& disks, OwnDisks& own) {
  const Store::Pause pause = [&env](uint64_t) { return env.sleep(1ms); };
  disks.set_draining(1, true);
  uint64_t block = 0;
  for (const size_t faulty : {0, 1})
    for (const bool happens : {false, true})
      for (uint64_t n = 1, reached = 1; reached > 0; ++n) {
        ++block;
        co_await put_blocks(disks, block, block + 1);
        CHECK(disks.store(0)->contains(shard(block)));
        DiskWatch& watch = own[faulty]->watch;
        const uint64_t fails = watch.operations() + n;
        watch.decide = [=](uint64_t number, Act) -> std::optional<DiskWatch::Fault> {
          if (number != fails) return std::nullopt;
          return DiskWatch::Fault{{Code::kIo, "it is broken"}, happens};
        };
        const auto moved =
            co_await move_shard(*disks.store(0), *disks.store(1), shard(block), pause);
        reached = watch.operations() >= fails;
        watch.decide = {};
        CHECK((reached > 0 || moved));
        if (moved) CHECK_FALSE(disks.store(0)->contains(shard(block)));
      }
  CHECK_GT(block, 20u);
  CHECK_EQ(co_await count_right(disks, block + 1), block);
}

TEST_CASE("a shard that moves to another disk survives a failure at every step") {
  DisksWorld world;
  world.run({"0", "1"}, move_with_a_fault);
}

TEST_CASE("a disk is chosen by the space that it has left") {
  DisksWorld world;
  world.run({"0", "1"}, [](Env&, Disks& disks, OwnDisks& own) -> Task<> {
    own[0]->free_bytes = 100 * limits::kGiB;
    own[1]->free_bytes = 300 * limits::kGiB;
    co_await disks.status();
    size_t second = 0;
    for (int i = 0; i < 4000; ++i) second += disks.choose(1000).value();
    CHECK_GT(second, 2800u);
    CHECK_LT(second, 3200u);
    own[1]->free_bytes = 999;
    co_await disks.status();
    for (int i = 0; i < 100; ++i) CHECK_EQ(disks.choose(1000).value(), 0u);
    own[0]->free_bytes = 10;
    co_await disks.status();
    CHECK_EQ(code_of(disks.choose(1000)), "no_space");
    CHECK_EQ(code_of(co_await put(disks, shard(1), kShape, block_text(5000, 1))), "no_space");
  });
}

TEST_CASE("a server that lost a directory is the same server with what is left") {
  DisksWorld world;
  world.run({"0", "1", "2"}, put_forty);
  size_t left = 0;
  world.run({"0", "1", "2"}, [&](Env&, Disks& disks, OwnDisks&) -> Task<> {
    left = disks.store(0)->shard_count() + disks.store(2)->shard_count();
    co_return;
  });
  for (const char* lost : {"1"}) world.lose(lost);
  const auto look = [&](Env&, Disks& disks, OwnDisks&) -> Task<> {
    CHECK_EQ(disks.identity().store.value, 99u);
    CHECK_EQ(disks.failures(), 1u);
    CHECK(disks.failed(1));
    CHECK_NE(disks.failure(1).find("--replace-lost"), std::string::npos);
    CHECK_EQ(disks.shard_count(), left);
    CHECK_EQ(co_await count_right(disks, 41), left);
    const auto status = co_await disks.status();
    CHECK_EQ(status[1].space.total_bytes, 0u);
    CHECK_EQ(code_of(co_await put(disks, shard(100), kShape, kBlock)), "ok");
    co_await disks.remove(shard(100));
  };
  world.run({"0", "1", "2"}, look);
  world.run({"0", "1", "2"}, look);  // not by itself, however often it starts
  const auto replaced = [&](Env&, Disks& disks, OwnDisks&) -> Task<> {
    CHECK_EQ(disks.failures(), 0u);
    CHECK_EQ(disks.shard_count(), left);
    co_return;
  };
  world.run({"0", "1", "2"}, replaced, true);
  world.run({"0", "1", "2"}, replaced);
}

TEST_CASE("a directory that is not given is missed, until it is given again or given up") {
  DisksWorld world;
  world.run({"0", "1", "2"}, put_forty);
  size_t left = 0;
  world.run({"0", "2"}, [&](Env&, Disks& disks, OwnDisks&) -> Task<> {
    CHECK_EQ(disks.failures(), 0u);
    CHECK(disks.missing().starts_with("1 of the 3 directories of this server is missing"));
    left = disks.shard_count();
    CHECK_LT(left, 40u);
    CHECK_EQ(co_await count_right(disks, 41), left);
  });
  world.run({"0", "1", "2"}, [](Env&, Disks& disks, OwnDisks&) -> Task<> {
    CHECK_EQ(disks.missing(), "");
    CHECK_EQ(co_await count_right(disks, 41), 40u);
  });
  for (const bool replace_lost : {true, false})
    world.run(
        {"0", "2"},
        [&](Env&, Disks& disks, OwnDisks&) -> Task<> {
          CHECK_EQ(disks.missing(), "");
          CHECK_EQ(co_await count_right(disks, 41), left);
        },
        replace_lost);
}

TEST_CASE("a new directory is taken in while none is missing") {
  DisksWorld world;
  world.run({"0"}, put_forty);
  world.run({"0", "1"}, [](Env&, Disks& disks, OwnDisks&) -> Task<> {
    CHECK_EQ(disks.failures(), 0u);
    CHECK_EQ(disks.store(0)->shard_count(), 40u);
    co_await put_blocks(disks, 41, 81);
    CHECK_GT(disks.store(1)->shard_count(), 5u);
  });
  // The first one, of old, knows of it.
  world.lose("1");
  world.run({"0", "1"}, [](Env&, Disks& disks, OwnDisks&) -> Task<> {
    CHECK(disks.failed(1));
    co_return;
  });
  // Nor is the place of one that is not given taken by another.
  world.run({"0", "2"}, [](Env&, Disks& disks, OwnDisks&) -> Task<> {
    CHECK(disks.failed(1));
    co_return;
  });
}

TEST_CASE("directories of different servers, and copies, are refused") {
  DisksWorld world;
  const auto nothing = [](Env&, Disks&, OwnDisks&) -> Task<> { co_return; };
  world.run({"0", "1"}, nothing);
  world.run({"2"}, nothing, false, ClusterId(8));
  world.run({"0", "1", "2"}, nothing);
  CHECK_EQ(world.opened, "precondition");
  world.run({"2", "1"}, nothing);
  CHECK_EQ(world.opened, "precondition");
  world.run({"1", "0", "1"}, nothing);
  CHECK_EQ(world.opened, "precondition");
  world.run({"1", "0"}, nothing);
  CHECK_EQ(world.opened, "ok");
}

TEST_CASE("a directory whose identity cannot be read has failed; alone it is nobody's") {
  DisksWorld world;
  world.run({"0", "1"}, put_forty);
  auto& image = world.world.host().disk_image();
  for (const char* file : {"1/identity", "1/identity.copy"}) CHECK(image.rot(file, 20, 3));
  world.run({"0", "1"}, [](Env&, Disks& disks, OwnDisks&) -> Task<> {
    CHECK(disks.failed(1));
    CHECK_EQ(co_await count_right(disks, 41), disks.store(0)->shard_count());
  });
  const auto nothing = [](Env&, Disks&, OwnDisks&) -> Task<> { co_return; };
  world.run({"1"}, nothing);
  CHECK_EQ(world.opened, "corrupt");
  // It may be a server that is known: no blank directory beside it makes it a new one.
  world.run({"1", "5"}, nothing);
  CHECK_EQ(world.opened, "corrupt");
}

Task<> end_when_failed(Disks& disks, std::string& ended) { ended = code_of(co_await disks.run()); }

TEST_CASE("a disk that fails in use takes down its shards, and no others") {
  DisksWorld world;
  world.run({"0", "1"}, put_forty);
  std::string ended = "runs";
  world.run({"0", "1"}, [&](Env& env, Disks& disks, OwnDisks& own) -> Task<> {
    const size_t kept = disks.store(0)->shard_count();
    co_await nursery(env, [&](Nursery& children) -> Task<> {
      children.spawn(end_when_failed(disks, ended));
      own[1]->fail(Code::kIo);
      co_await disks.status();  // as a heartbeat asks
      co_await env.sleep(10s);
      CHECK(disks.failed(1));
      CHECK_EQ(disks.failure(1), "it is broken");
      CHECK_EQ(co_await count_right(disks, 41), kept);
      CHECK_EQ((co_await disks.list({}, 100)).size(), kept);
      co_await put_blocks(disks, 100, 120);
      CHECK_EQ(code_of(co_await disks.remove(shard(100))), "ok");
      CHECK_EQ(ended, "runs");
      own[0]->fail(Code::kIo);
      CHECK_EQ(code_of(co_await put(disks, shard(200), kShape, kBlock)), "io");
      co_await env.sleep(10s);
    });
    CHECK_EQ(code_of(disks.choose(1)), "io");
  });
  CHECK_EQ(ended, "io");
}

TEST_CASE("a disk that errs once or is full has not failed") {
  DisksWorld world;
  std::string ended = "runs";
  world.run({"0", "1"}, [&](Env& env, Disks& disks, OwnDisks& own) -> Task<> {
    co_await nursery(env, [&](Nursery& children) -> Task<> {
      children.spawn(end_when_failed(disks, ended));
      own[1]->watch.decide = [](uint64_t number, Act) -> std::optional<DiskWatch::Fault> {
        if (number % 30 == 0) return DiskWatch::Fault{{Code::kIo, "an error"}};
        return std::nullopt;
      };
      for (uint64_t block = 1; block < 60; ++block) {
        co_await put(disks, shard(block), kShape, kBlock);
        co_await env.sleep(200ms);
      }
      own[1]->watch.decide = [](uint64_t, Act act) -> std::optional<DiskWatch::Fault> {
        if (act == Act::kWrite) return DiskWatch::Fault{{Code::kNoSpace, "full"}};
        return std::nullopt;
      };
      for (uint64_t block = 100; block < 120; ++block)
        co_await put(disks, shard(block), kShape, kBlock);
      co_await env.sleep(10s);
    });
    CHECK_EQ(disks.failures(), 0u);
  });
}

TEST_CASE("a disk that hangs fails like one that errs, and holds up no other meanwhile") {
  DisksWorld world;
  world.run({"0", "1"}, put_forty);
  auto& model = world.world.host().disk_model();
  std::string ended = "runs";
  world.run({"0", "1"}, [&](Env& env, Disks& disks, OwnDisks&) -> Task<> {
    const size_t kept = disks.store(0)->shard_count();
    co_await nursery(env, [&](Nursery& children) -> Task<> {
      children.spawn(end_when_failed(disks, ended));
      model.hang_below("1");
      bool over = false;
      // Some of these are drawn for the disk that hangs, and wait until it is given up.
      children.spawn([](Disks& all, bool& done) -> Task<> {
        co_await put_blocks(all, 100, 140);
        done = true;
      }(disks, over));
      co_await env.sleep(6s);
      CHECK_FALSE(disks.failed(1));
      const Instant begun = env.now();
      for (int i = 0; i < 100; ++i) CHECK_EQ(disks.choose(1000).value(), 0u);
      co_await put_blocks(disks, 200, 210);
      CHECK_EQ((co_await disks.status()).size(), 2u);
      CHECK_LT(to_ms(env.now() - begun), 2000);
      co_await env.sleep(40s);
      CHECK(disks.failed(1));
      CHECK_NE(disks.failure(1).find("no answer"), std::string::npos);
      CHECK(over);
      CHECK_EQ(disks.shard_count(), kept + 50);
    });
  });
  CHECK_EQ(ended, "runs");
  // It hangs on. The server starts all the same, without it.
  world.run({"0", "1"}, [&](Env&, Disks& disks, OwnDisks&) -> Task<> {
    CHECK(disks.failed(1));
    CHECK_GT(disks.shard_count(), 50u);
    co_return;
  });
  model.revive();
  world.run({"0", "1"}, [&](Env&, Disks& disks, OwnDisks&) -> Task<> {
    CHECK_EQ(disks.failures(), 0u);
    CHECK_EQ(co_await count_right(disks, 41), 40u);
  });
}

TEST_CASE("a disk that hangs fails although nobody waits for it for long") {
  DisksWorld world;
  world.run({"0", "1"}, [&](Env& env, Disks& disks, OwnDisks&) -> Task<> {
    std::string ended = "runs";
    co_await nursery(env, [&](Nursery& children) -> Task<> {
      children.spawn(end_when_failed(disks, ended));
      world.world.host().disk_model().hang_below("1");
      int unanswered = 0;
      for (uint64_t block = 1; block <= 20; ++block)
        if (!co_await within(env, 3s, put(disks, shard(block), kShape, kBlock))) ++unanswered;
      CHECK_GE(unanswered, 1);
      CHECK_LE(unanswered, 2);  // then others get what is new
      co_await env.sleep(30s);
      CHECK(disks.failed(1));
    });
    CHECK_EQ(ended, "runs");
  });
}

TEST_CASE("a disk with very much to do is slow, and has not failed") {
  DisksWorld world;
  world.run({"0", "1"}, [&](Env& env, Disks& disks, OwnDisks&) -> Task<> {
    std::string ended = "runs";
    co_await nursery(env, [&](Nursery& children) -> Task<> {
      children.spawn(end_when_failed(disks, ended));
      // A sync takes seconds, and many wait for theirs.
      world.world.host().disk_model().set_slow_factor(10'000);
      for (uint64_t i = 0; i < 30; ++i) children.spawn(put_blocks(disks, 1000 + i, 1001 + i));
      co_await env.sleep(10min);
      world.world.host().disk_model().set_slow_factor(1);
      co_await env.sleep(1min);
    });
    CHECK_EQ(disks.failures(), 0u);
    CHECK_EQ(disks.shard_count(), 30u);
    CHECK_EQ(ended, "runs");
  });
}

TEST_CASE("no disk fails because the machine is short of descriptors") {
  DisksWorld world;
  auto& model = world.world.host().disk_model();
  for (const std::vector<std::string>& directories :
       {std::vector<std::string>{"0"}, std::vector<std::string>{"0", "1"}}) {
    world.run(directories, [&](Env& env, Disks& disks, OwnDisks&) -> Task<> {
      std::string ended = "runs";
      co_await put_blocks(disks, 1, 11);
      co_await nursery(env, [&](Nursery& children) -> Task<> {
        children.spawn(end_when_failed(disks, ended));
        model.set_rates({.shortage = 1'000'000});
        CHECK_EQ(code_of(co_await put(disks, shard(50), kShape, kBlock)), "unavailable");
        CHECK_EQ(code_of(co_await disks.read(shard(1), 0, 1)), "unavailable");
        CHECK_EQ(code_of(co_await disks.verify(shard(1))), "unavailable");
        co_await disks.status();
        co_await env.sleep(20s);
        model.set_rates({});
      });
      CHECK_EQ(disks.failures(), 0u);
      CHECK_EQ(co_await count_right(disks, 11), 10u);
      CHECK_EQ(ended, "runs");
    });
  }
}

TEST_CASE("append logs are found on a disk that errs a few times while they are looked for") {
  const AppendOrigin origin{.identity = {kCluster, {BlockId(0xa3), 1, Generation(1)}},
                            .epoch = Epoch(1),
                            .activation = 1,
                            .ordinal = 0,
                            .file_offset = 0};
  DisksWorld two;
  two.run({"0", "1"}, [&](Env& env, Disks& disks, OwnDisks&) -> Task<> {
    const auto logs = co_await AppendDisks::open(env, disks);
    REQUIRE(logs.has_value());
    co_await nursery(env, [&](Nursery& children) -> Task<> {
      children.spawn((*logs)->run());
      co_await env.sleep(1ms);  // until it does
      CHECK_EQ(code_of(co_await (*logs)->find_or_create(origin, 1)), "ok");
    });
  });
  // One that errs for longer is asked on, and nobody hears meanwhile that it has no such log.
  two.run({"0", "1"}, [&](Env& env, Disks& disks, OwnDisks& own) -> Task<> {
    const ShardName& name = origin.identity.name;
    const auto files = two.world.host().disk_image().files();
    const size_t holder =
        std::ranges::any_of(files, [](auto& file) { return file.starts_with("0/appends/"); }) ? 0
                                                                                              : 1;
    bool errs = true;
    own[holder]->watch.decide = [&errs](uint64_t, Act) -> std::optional<DiskWatch::Fault> {
      if (!errs) return std::nullopt;
      return DiskWatch::Fault{{Code::kIo, "once more"}};
    };
    const auto logs = co_await AppendDisks::open(env, disks);
    REQUIRE(logs.has_value());
    co_await nursery(env, [&](Nursery& children) -> Task<> {
      children.spawn((*logs)->run());
      co_await env.sleep(1ms);
      CHECK_EQ(code_of(co_await (*logs)->find(name)), "io");
      CHECK_EQ(code_of(co_await (*logs)->find_or_create(origin, 1)), "io");
      errs = false;
      co_await env.sleep(1s);
      CHECK_EQ(code_of(co_await (*logs)->find(name)), "ok");
    });
  });
  for (const int errors : {1, 3, 4, 1000}) {
    CAPTURE(errors);
    two.run({"0", "1"}, [&](Env& env, Disks& disks, OwnDisks& own) -> Task<> {
      for (const auto& disk : own)
        disk->watch.decide = [left = errors](uint64_t,
                                             Act) mutable -> std::optional<DiskWatch::Fault> {
          if (left-- <= 0) return std::nullopt;
          return DiskWatch::Fault{{Code::kIo, "once more"}};
        };
      const auto logs = co_await AppendDisks::open(env, disks);
      CHECK_EQ(logs && (*logs)->contains(origin.identity.name), errors < 1000);
    });
  }
}

TEST_CASE("a crash while a new directory is taken in costs nothing") {
  uint64_t total = 0;
  for (uint64_t nth = 1; total == 0 || nth <= total; ++nth) {
    CAPTURE(nth);
    DisksWorld world;
    world.run({"0"}, put_forty);
    auto& model = world.world.host().disk_model();
    const uint64_t before = model.operations();
    const auto start = [](Env& env, uint64_t) -> Task<> {
      Disks all(env, {.directories = {{.path = "0"}, {.path = "1"}, {.path = "2"}}});
      const auto known = co_await all.identify();
      co_await all.open(**known);
    };
    world.world.run_until([&](Env& env) { return start(env, nth); },
                          [&] {
                            const auto* process = world.world.host().process();
                            return model.operations() >= before + nth || process->ended();
                          });
    if (world.world.host().process()->ended()) total = nth;
    world.world.host().power_off();
    world.run({"0", "1", "2"}, [](Env&, Disks& disks, OwnDisks&) -> Task<> {
      CHECK_EQ(disks.failures(), 0u);
      CHECK_EQ(co_await count_right(disks, 41), 40u);
    });
  }
  CHECK_GT(total, 30u);
}

TEST_CASE("a shard that is written again replaces itself, on whichever disk it lies") {
  DisksWorld world;
  world.run({"0", "1"}, [](Env&, Disks& disks, OwnDisks&) -> Task<> {
    co_await put_blocks(disks, 1, 20);
    co_await put_blocks(disks, 1, 20);
    CHECK_EQ(disks.shard_count(), 19u);
    // A generation below one that is here is refused, wherever that is.
    for (uint64_t block = 1; block < 20; ++block) {
      const ShardName second{BlockId(block), 1, Generation(2)};
      CHECK_EQ(code_of(co_await put(disks, second, kShape, kBlock)), "ok");
      CHECK_EQ(code_of(co_await put(disks, {BlockId(block), 1, Generation(1)}, kShape, kBlock)),
               "precondition");
    }
  });
}

// Runs the script while the disks are watched.
DisksWorld::Script while_watched(DisksWorld::Script script) {
  return [script](Env& env, Disks& disks, OwnDisks& own) -> Task<> {
    std::string ended = "runs";
    co_await nursery(env, [&](Nursery& children) {
      children.spawn(end_when_failed(disks, ended));
      return script(env, disks, own);
    });
    CHECK_EQ(ended, "runs");
  };
}

Task<> fail_second(Env& env, Disks& disks, OwnDisks& own) {
  own[1]->fail(Code::kIo);
  co_await disks.status();
  co_await env.sleep(10s);
  CHECK(disks.failed(1));
  CHECK_EQ(code_of(co_await disks.probe_failed(1)), "io");
}

Task<> reopen_second(Disks& disks, OwnDisks& own) {
  own[1]->watch.decide = {};
  CHECK_EQ(code_of(co_await disks.probe_failed(1)), "ok");
  CHECK_EQ(code_of(co_await disks.reopen(1)), "ok");
}

TEST_CASE("a disk that is taken back has its shards, and refuses what was begun before") {
  DisksWorld world;
  world.run({"0", "1"}, put_forty);
  world.run({"0", "1"}, while_watched([](Env& env, Disks& disks, OwnDisks& own) -> Task<> {
              for (int round = 0; round < 2; ++round) {
                auto writer = (co_await disks.store(1)->begin(shard(90), kShape, 0)).value();
                co_await fail_second(env, disks, own);
                co_await reopen_second(disks, own);
                CHECK(disks.failed(1));
                CHECK_EQ(code_of(disks.take_back(1)), "ok");
                CHECK_EQ(co_await count_right(disks, 41), 40u);
                CHECK_EQ(code_of(co_await writer->append(Buffer::copy("late"))), "io");
              }
            }));
}

TEST_CASE("only the directory that is missed is taken back, and no other is written to") {
  DisksWorld world;
  world.run({"0", "1"}, put_forty);
  world.run({"2"}, [](Env&, Disks&, OwnDisks&) -> Task<> { co_return; }, false, ClusterId(8));
  world.run({"0", "3"}, [&](Env& env, Disks& disks, OwnDisks&) -> Task<> {
    Disk& disk = env.disk();
    CHECK_EQ(code_of(co_await disks.probe_failed(1)), "not_found");
    CHECK(co_await disk.make_directory("3"));
    for (const std::string other : {"2", "0"}) {
      CHECK(co_await disk.rename(other + "/identity", "3/identity"));
      CHECK_EQ(code_of(co_await disks.probe_failed(1)), "precondition");
      CHECK(co_await disk.rename("3/identity", other + "/identity"));
    }
    CHECK_EQ((co_await disk.list("3")).value().size(), 0u);
    CHECK(co_await disk.make_directory("3/shards"));
    CHECK(co_await disk.rename("1/identity", "3/identity"));
    CHECK_EQ(code_of(co_await disks.probe_failed(1)), "ok");
  });
}

Task<> put_placed(Store& store, uint64_t block, uint64_t placement) {
  const std::string bytes = shard_bytes(kShape, "a short block", 1);
  ShardOrigin origin;
  origin.placement = PlacementVersion(placement);
  auto writer = (co_await store.begin(shard(block), kShape, 0, origin)).value();
  CHECK(co_await writer->append(Buffer::copy(bytes)));
  CHECK(co_await writer->finish({13, {}}));
}

TEST_CASE("of two files of a shard the older goes, but only for a sound one") {
  DisksWorld world;
  world.run({"0", "1"}, [&](Env&, Disks& disks, OwnDisks&) -> Task<> {
    for (const uint64_t block : {1, 2, 3}) {
      co_await put_placed(*disks.store(0), block, block == 3 ? 2 : 3);
      co_await put_placed(*disks.store(1), block, 2);
    }
    CHECK(world.world.host().disk_image().rot("0/shards/" + file_name(shard(2)), 1, 1));
    for (const uint64_t block : {1, 2, 3}) {
      CHECK_FALSE(co_await disks.remove_if_replaced(0, shard(block), {}));
      CHECK_EQ(co_await disks.remove_if_replaced(1, shard(block), {}), block == 1);
    }
    CHECK_EQ(disks.shard_count(), 5u);
  });
}

// Two logs of five entries on the second disk, which fails. Meanwhile one of them is sealed, which
// makes a stand-in, and the other is ordered deleted.
Task<> miss_seal_and_deletion(Env& env, Disks& disks, OwnDisks& own, AppendDisks& logs) {
  disks.set_draining(0, true);
  const auto entries = draw_entries(kOrigin, 6, 1);
  const auto before = (co_await logs.find_or_create(kOrigin, 1)).value();
  for (size_t i = 0; i < 5; ++i)
    CHECK(co_await before->append({entries[i].entry}, kOrigin.epoch, kOrigin.activation));
  const AppendOrigin unwanted = origin_of(0xb4);
  CHECK(co_await logs.find_or_create(unwanted, 1));
  co_await fail_second(env, disks, own);
  const auto stand_in = (co_await logs.find_or_create({.identity = kOrigin.identity}, 0)).value();
  CHECK(co_await stand_in->seal(Epoch(3)));
  logs.remove_on_return(unwanted.identity.name);
  co_await reopen_second(disks, own);
  CHECK_EQ((co_await logs.reopen(1)).value().size(), 2u);
  CHECK_FALSE(logs.is_settled(1));
  CHECK(co_await logs.settle_stand_ins(1));
  CHECK(logs.is_settled(1));
  CHECK(disks.take_back(1));
  CHECK_EQ(logs.names(0).size(), 0u);
  CHECK_EQ(logs.names(1).size(), 1u);
  const auto after = (co_await logs.find(kOrigin.identity.name)).value();
  CHECK_EQ(after->length(), length_of(entries, 5));
  CHECK_EQ(code_of(co_await after->append({entries[5].entry}, kOrigin.epoch, kOrigin.activation)),
           "precondition");
}

TEST_CASE("append logs of a disk that returns catch up on the seals and deletions they missed") {
  DisksWorld world;
  world.run({"0", "1"}, while_watched([](Env& env, Disks& disks, OwnDisks& own) -> Task<> {
              const auto logs = (co_await AppendDisks::open(env, disks)).value();
              co_await nursery(env, [&](Nursery& children) -> Task<> {
                children.spawn(logs->run());
                co_await env.sleep(1ms);
                co_await miss_seal_and_deletion(env, disks, own, *logs);
              });
            }));
}

TEST_CASE("a disk without inodes is full, and another one takes the shards") {
  DisksWorld world;
  world.run({"0", "1"}, [](Env&, Disks& disks, OwnDisks& own) -> Task<> {
    own[1]->free_files = 0;
    const auto status = co_await disks.status();
    CHECK_EQ(status[1].space.free_bytes, 0u);
    CHECK(status[1].no_room.contains("inodes"));
    CHECK_EQ(status[0].no_room, "");
    for (int i = 0; i < 100; ++i) CHECK_EQ(disks.choose(1000).value(), 0u);
    own[1]->free_files = 1000;
    CHECK_EQ((co_await disks.status())[1].space.free_bytes, limits::kGiB);
  });
}

TEST_CASE("a disk that refuses shards though bytes are free is full for as long as it does") {
  DisksWorld world;
  world.run({"0"}, while_watched([](Env& env, Disks& disks, OwnDisks& own) -> Task<> {
              int changes = 0;
              disks.when_changed([&changes] { ++changes; });
              own[0]->watch.decide = [](uint64_t, Act act) -> std::optional<DiskWatch::Fault> {
                if (act == Act::kWrite) return DiskWatch::Fault{{Code::kNoSpace, "over quota"}};
                return std::nullopt;
              };
              CHECK_EQ(code_of(co_await put(disks, shard(1), kShape, kBlock)), "no_space");
              co_await env.sleep(50ms);
              CHECK_GT(changes, 0);
              const auto status = co_await disks.status();
              CHECK_EQ(status[0].no_room, "over quota");
              CHECK_EQ(status[0].space.free_bytes, 0u);
              own[0]->watch.decide = {};
              co_await env.sleep(5s);
              CHECK_EQ((co_await disks.status())[0].no_room, "");
              disks.when_changed({});
            }));
}

TEST_CASE("the space of a file system counts once, however many directories lie on it") {
  DisksWorld world;
  world.run({"0", "1", "2"}, [](Env&, Disks& disks, OwnDisks& own) -> Task<> {
    own[0]->device = own[2]->device = 7;
    own[1]->device = 8;
    const auto status = co_await disks.status();
    CHECK_EQ(status[0].space.total_bytes + status[2].space.total_bytes, 2 * limits::kGiB);
    CHECK_EQ(status[0].space.free_bytes + status[2].space.free_bytes, limits::kGiB);
    CHECK_EQ(status[1].space.free_bytes, limits::kGiB);
  });
}

}  // namespace
}  // namespace dogfs::chunk
