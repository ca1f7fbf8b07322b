// Tests a chunk server's data directories that are missing, new, or belong to another server.

#include "tests/core/chunk/disks_world.h"

#include "tests/doctest.h"

namespace dogfs::chunk::disks_test {
namespace {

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
  world.run({"0", "1", "2"}, look);  // restarts alone never change the result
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
  // The original first directory has recorded the added directory, so its loss is noticed.
  world.lose("1");
  world.run({"0", "1"}, [](Env&, Disks& disks, OwnDisks&) -> Task<> {
    CHECK(disks.failed(1));
    co_return;
  });
  // A new directory is not accepted in place of a known directory that is left out.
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
  // The corrupt directory may be a known server's, so an empty one must not start a new server.
  world.run({"1", "5"}, nothing);
  CHECK_EQ(world.opened, "corrupt");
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

}  // namespace
}  // namespace dogfs::chunk::disks_test
