// Tests a chunk server's disks that fail or hang while in use, and later recover.

#include "tests/core/chunk/disks_world.h"

#include "tests/doctest.h"

namespace dogfs::chunk::disks_test {
namespace {

TEST_CASE("a disk that fails in use takes down its shards, and no others") {
  DisksWorld world;
  world.run({"0", "1"}, put_forty);
  std::string ended = "runs";
  world.run({"0", "1"}, [&](Env& env, Disks& disks, OwnDisks& own) -> Task<> {
    const size_t kept = disks.store(0)->shard_count();
    co_await nursery(env, [&](Nursery& children) -> Task<> {
      children.spawn(end_when_failed(disks, ended));
      own[1]->fail(Code::kIo);
      co_await disks.status();  // touches each disk, as a heartbeat would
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
      // Some of these puts go to the hung disk, and wait until that disk is declared failed.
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
  // The disk still hangs. The server starts anyway, without it.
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
      CHECK_LE(unanswered, 2);  // after that, new shards go to the other disks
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
      // A sync takes seconds, and many puts wait for their syncs.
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
      co_await env.sleep(1ms);  // lets run() start
      CHECK_EQ(code_of(co_await (*logs)->find_or_create(origin, 1)), "ok");
    });
  });
  // A disk that fails for longer is retried, and the log is not reported as missing meanwhile.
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

Task<> put_with_placement(Store& store, uint64_t block, uint64_t placement) {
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
      co_await put_with_placement(*disks.store(0), block, block == 3 ? 2 : 3);
      co_await put_with_placement(*disks.store(1), block, 2);
    }
    CHECK(world.world.host().disk_image().rot("0/shards/" + file_name(shard(2)), 1, 1));
    for (const uint64_t block : {1, 2, 3}) {
      CHECK_FALSE(co_await disks.remove_if_replaced(0, shard(block), {}));
      CHECK_EQ(co_await disks.remove_if_replaced(1, shard(block), {}), block == 1);
    }
    CHECK_EQ(disks.shard_count(), 5u);
  });
}

// A disk with two append logs fails. Meanwhile one log is sealed, which creates a placeholder on
// the other disk, and the other log's deletion is ordered. The disk returns, and its first reads
// fail.
Task<> miss_seal_and_deletion(Env& env, Disks& disks, OwnDisks& own, AppendDisks& logs,
                              sim::DiskModel& model) {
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
  model.fail_reads("1/appends/" + append_file_name(kOrigin.identity.name), 2);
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
  sim::DiskModel& model = world.world.host().disk_model();
  world.run({"0", "1"}, while_watched([&](Env& env, Disks& disks, OwnDisks& own) -> Task<> {
              const auto logs = (co_await AppendDisks::open(env, disks)).value();
              co_await nursery(env, [&](Nursery& children) -> Task<> {
                children.spawn(logs->run());
                co_await env.sleep(1ms);
                co_await miss_seal_and_deletion(env, disks, own, *logs, model);
              });
            }));
}

// Wraps `script` so that it gets open append logs, whose background task runs meanwhile.
DisksWorld::Script with_running_logs(std::function<Task<>(Env&, AppendDisks&)> script) {
  return [script = std::move(script)](Env& env, Disks& disks, OwnDisks&) -> Task<> {
    const auto logs = (co_await AppendDisks::open(env, disks)).value();
    co_await nursery(env, [&](Nursery& children) -> Task<> {
      children.spawn(logs->run());
      co_await env.sleep(1ms);
      co_await script(env, *logs);
    });
  };
}

Task<> ask_to_create_log(AppendDisks& logs) { CHECK(co_await logs.find_or_create(kOrigin, 1)); }

TEST_CASE("an append log that many ask for at once is made on one disk") {
  DisksWorld world;
  world.run({"0", "1"}, with_running_logs([](Env& env, AppendDisks& logs) -> Task<> {
              co_await nursery(env, [&](Nursery& children) {
                for (int i = 0; i < 20; ++i) children.spawn(ask_to_create_log(logs));
                return children.join();
              });
              CHECK_EQ(logs.names(0).size() + logs.names(1).size(), 1u);
            }));
}

// Creates two append logs on both disks. One log has its entries on `longer`, its seal elsewhere.
Task<> make_twin_logs(Env& env, size_t longer) {
  for (size_t disk = 0; disk < 2; ++disk) {
    const auto logs = (co_await AppendLogs::open(env, std::to_string(disk), kCluster)).value();
    co_await nursery(env, [&](Nursery& children) -> Task<> {
      children.spawn(logs->run());
      co_await env.sleep(1ms);
      CHECK(co_await logs->find_or_create(origin_of(0xb4)));
      const auto log = (co_await logs->find_or_create(kOrigin)).value();
      if (disk != longer) CHECK(co_await log->seal(Epoch(3)));
      const auto entries = draw_entries(kOrigin, 5, 1);
      for (size_t i = 0; disk == longer && i < entries.size(); ++i)
        CHECK(co_await log->append({entries[i].entry}, kOrigin.epoch, kOrigin.activation));
    });
  }
}

Task<> expect_merged_log(AppendDisks& logs) {
  const auto log = (co_await logs.find(kOrigin.identity.name)).value();
  CHECK_EQ(log->entries(), 5u);
  CHECK_EQ(log->sealed().value, 3u);
}

TEST_CASE("a server that starts with two files of an append log treats them as one") {
  for (const size_t longer : {0, 1}) {
    DisksWorld world;
    world.run({"0", "1"}, [&](Env& env, Disks&, OwnDisks&) { return make_twin_logs(env, longer); });
    world.run({"0", "1"}, with_running_logs([](Env& env, AppendDisks& logs) -> Task<> {
                co_await nursery(env, [&](Nursery& children) {
                  for (int i = 0; i < 3; ++i) children.spawn(expect_merged_log(logs));
                  return children.join();
                });
                CHECK(co_await logs.remove(origin_of(0xb4).identity.name));
                CHECK_EQ(logs.names(0).size() + logs.names(1).size(), 1u);
              }));
  }
}

}  // namespace
}  // namespace dogfs::chunk::disks_test
