#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/chunk/shard_batch.h"
#include "core/chunk/store.h"
#include "core/env/nursery.h"

#include "tests/core/chunk/store_world.h"

#include "tests/doctest.h"

namespace dogfs::chunk {
namespace {

constexpr StripeShape kBatchedShape{1, 0, 64};
constexpr uint64_t kBatchedShards = 6;

ShardName batched(uint64_t block) { return {BlockId(block), 0, Generation(1)}; }

Task<Result<ShardFacts>> put_at(Store& store, uint64_t block, uint64_t placement) {
  CO_TRY(writer, co_await store.begin(batched(block), kBatchedShape, 10,
                                      {.placement = PlacementVersion(placement)}));
  CO_TRY_VOID(co_await writer->append(Buffer::take(block_text(10, block))));
  co_return co_await writer->finish({10, std::nullopt});
}

Task<> make_flat_store(Env& env) {
  const auto store = co_await format_and_open(env);
  for (uint64_t block = 1; block <= kBatchedShards; ++block)
    CHECK(co_await put_at(*store, block, 1));
}

// Takes a batch (a subdirectory of shards) through migration, replacement, removals and a merge.
struct BatchLife {
  DiskWatch watch;
  std::set<uint64_t> kept{1, 2, 3, 4, 5, 6};
  std::set<uint64_t> removed;
  bool ended = false;

  Task<> live(Env& outer) {
    WatchedEnv env(outer, watch);
    watch.pause(true);
    const auto store = co_await reopen(env.env());
    watch.pause(false);
    (void)co_await store->tend_batches(4);
    (void)co_await put_at(*store, 1, 7);
    for (const uint64_t block : {2, 3, 4, 5}) {
      kept.erase(block);
      if (co_await store->remove(batched(block))) removed.insert(block);
    }
    for (const uint64_t block : {7, 8})
      if (co_await put_at(*store, block, 1)) kept.insert(block);
    for (int i = 0; i < 2; ++i) (void)co_await store->tend_batches(4);
    watch.pause(true);
    co_await check(*store);
    ended = true;
  }

  Task<> check(Store& store) const {
    for (const uint64_t block : removed) CHECK_FALSE(store.contains(batched(block)));
    for (const uint64_t block : kept)
      CHECK_EQ((co_await get(store, batched(block))).value(), block_text(10, block));
  }

  Task<> check_after_start(Env& env) const {
    const auto store = co_await reopen(env);
    CHECK_EQ(store->foreign_count(), 0u);
    const auto listed = co_await store->list({}, 100);
    for (const auto& [name, facts] : listed) {
      const auto footer = co_await store->verify(name);
      CHECK((facts.value() == footer.value()));
    }
    co_await check(*store);
  }
};

TEST_CASE("batches lose and revive no shard, wherever the power fails or the disk errs") {
  enum class Cut : uint8_t { kPower, kCrash, kError, kErrorAfterEffect };
  for (const Cut cut : {Cut::kPower, Cut::kCrash, Cut::kError, Cut::kErrorAfterEffect})
    for (uint64_t nth = 1, operations = 1; nth <= operations + 1; ++nth) {
      CAPTURE(nth);
      BatchLife life;
      StoreWorld world(nth);
      world.run(make_flat_store);
      const bool errs = cut >= Cut::kError;
      life.watch.decide = [&](uint64_t number, Act) -> std::optional<DiskWatch::Fault> {
        if (!errs || number != nth) return std::nullopt;
        return DiskWatch::Fault{{Code::kIo, "injected"}, cut == Cut::kErrorAfterEffect};
      };
      world.run_until([&](Env& env) { return life.live(env); },
                      [&] { return !errs && life.watch.operations() > nth; });
      CHECK((life.ended || !errs));
      operations = life.watch.operations();
      cut == Cut::kCrash ? world.host().crash() : world.host().power_off();
      world.run([&](Env& env) { return life.check_after_start(env); });
    }
}

Task<> use_moving_shard(Env& env, Store& store, uint64_t block) {
  for (uint64_t i = 2; i < 12; ++i) {
    co_await env.sleep(Duration(env.random().below(300'000)));
    CHECK(co_await store.verify(batched(block)));
    if (env.random().chance(1, 4)) CHECK(co_await put_at(store, block, i));
  }
}

Task<> keep_tending(Store& store) {
  for (;; co_await store.batches_due().wait()) (co_await store.tend_batches(2)).value();
}

Task<> use_all_moving_shards(Env& env) {
  const auto store = co_await reopen(env);
  const auto use = [&](Nursery& users) {
    for (uint64_t block = 1; block <= kBatchedShards; ++block)
      users.spawn(use_moving_shard(env, *store, block));
    return users.join();
  };
  co_await nursery(env, [&](Nursery& children) {
    children.spawn(keep_tending(*store));
    return nursery(env, use);
  });
}

TEST_CASE("shards are read and replaced while they move, and no index describes an older file") {
  for (uint64_t seed = 1; seed <= 30; ++seed) {
    const BatchLife life;
    StoreWorld world(seed);
    world.run(make_flat_store);
    world.run(use_all_moving_shards);
    world.run([&](Env& env) { return life.check_after_start(env); });
  }
}

Task<> lose_a_batch(Env& env) {
  const auto store = co_await reopen(env);
  CHECK((co_await store->tend_batches(4)).value());
  CHECK(co_await env.disk().rename("store/shards/" + batch_name(1), "elsewhere"));
  CHECK(co_await store->look_again());
  CHECK_FALSE(co_await store->stat(batched(1)));
  CHECK(co_await put_at(*store, 1, 2));
  CHECK(co_await store->verify(batched(1)));
  for (uint64_t block = 2; block <= kBatchedShards; ++block)
    CHECK(co_await store->remove(batched(block)));
  CHECK(co_await store->tend_batches(4));
}

TEST_CASE("the shards of a batch that vanished are noticed, stored again and removed") {
  StoreWorld world;
  world.run(make_flat_store);
  world.run(lose_a_batch);
}

TEST_CASE("an index is refused when it is damaged, cut, or belongs elsewhere") {
  const std::vector<ShardFacts> shards{{{BlockId(5), 3, Generation(UINT64_MAX)},
                                        {4, 2, 64},
                                        400,
                                        100,
                                        9,
                                        PlacementVersion(2),
                                        8,
                                        1}};
  const std::string bytes = encode_batch_index(StoreId(9), 4, shards);
  CHECK((decode_batch_index(as_bytes(bytes), StoreId(9), 4).value() == shards));
  CHECK_FALSE(decode_batch_index(as_bytes(bytes), StoreId(9), 5).has_value());
  CHECK_FALSE(decode_batch_index(as_bytes(bytes), StoreId(8), 4).has_value());
  for (size_t i = 0; i < bytes.size(); ++i) {
    std::string damaged = bytes;
    ++damaged[i];
    CHECK_FALSE(decode_batch_index(as_bytes(damaged), StoreId(9), 4).has_value());
    CHECK_FALSE(decode_batch_index(as_bytes(bytes).first(i), StoreId(9), 4).has_value());
  }
}

}  // namespace
}  // namespace dogfs::chunk
