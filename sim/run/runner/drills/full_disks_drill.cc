// Tests that garbage yields to writers on full disks, with the product's waiting times (drill.h).
#include <algorithm>
#include <functional>
#include <string>
#include <utility>

#include "core/base/limits.h"
#include "core/placement/reserve.h"
#include "nodes/client/appender.h"
#include "sim/check/content.h"
#include "sim/run/runner/drills/drill.h"
#include "sim/run/runner/drills/drill_fixture.h"
#include "sim/world/disk_image.h"

namespace dogfs::sim {
namespace {

constexpr uint64_t kFilledDiskBytes = 8 * limits::kMiB;
constexpr uint64_t kPackedDrillFiles = 10;
constexpr uint64_t kPackedDrillFileBytes = 60'000;
constexpr Duration kPromptRefusal = 10s;

ClusterShape generate_full_disks_shape(Random& random, bool secure) {
  ClusterShape shape = generate_drill_shape(random, secure);
  shape.policy = "rs-2-1";
  shape.chunk = 3;
  shape.deletion_grace = shape.compact_after = 600s;
  shape.append_idle = 2s;
  return shape;
}

void use_fillable_disk(uint32_t, nodes::ChunkNodeOptions&, HostOptions& host) {
  host.disk_bytes = kFilledDiskBytes;
}

class FullDisksDrill {
 public:
  FullDisksDrill(uint64_t seed, bool secure, const RunOptions& options)
      : random_(Random(seed).fork("full disks drill")),
        fixture_(seed, generate_full_disks_shape(random_, secure), options,
                 {.chunk = use_fillable_disk}) {}

  RunResult run() {
    if (fixture_.start(3s) && step("stores files", &FullDisksDrill::store_files) &&
        step("writes to disks without garbage", &FullDisksDrill::write_in_vain) &&
        step("writes after removing small files", &FullDisksDrill::write_into_dead_bytes) &&
        step("streams after removing a file", &FullDisksDrill::stream_into_garbage) &&
        step("appends after removing a file", &FullDisksDrill::append_into_garbage) &&
        fixture_.read_everything())
      ++fixture_.tally()["drill_disks_filled"];
    return fixture_.result();
  }

 private:
  bool step(std::string_view what, Task<Result<void>> (FullDisksDrill::*work)(OperatorClients)) {
    return fixture_.require_success(Oracle::kSpace, what, std::bind_front(work, this));
  }

  Task<Result<void>> put(OperatorClients clients, std::string path, uint64_t size,
                         nodes::PutOptions options) {
    options.size = size;
    return fixture_.put(clients, std::move(path), size, std::move(options));
  }

  uint64_t used_bytes() {
    uint64_t bytes = 0;
    for (Host* host : fixture_.cluster().chunk())
      bytes += kFilledDiskBytes - host->disk_image().space().free_bytes;
    return bytes;
  }

  // Other programs take all of each disk but `free_bytes` and the reserve.
  Task<> fill_disks(Env& env, uint64_t free_bytes) {
    free_bytes += placement::reserved_bytes_for(placement::SpaceUse::kNewData, kFilledDiskBytes);
    for (Host* host : fixture_.cluster().chunk()) {
      DiskImage& disk = host->disk_image();
      disk.remove_foreign_bytes();
      disk.add_foreign_bytes(std::max(disk.space().free_bytes, free_bytes) - free_bytes);
    }
    co_await env.sleep(2s);
  }

  Task<Result<void>> store_files(OperatorClients clients) {
    if (random_.chance(1, 2)) {
      CO_TRY_VOID(co_await split_metadata(clients, 2));
      co_await clients.env.sleep(2s);
    }
    for (const char* path : {"/first", "/second"})
      CO_TRY_VOID(co_await put(clients, path, limits::kMiB, {.pack = false}));
    const uint64_t before = used_bytes();
    for (uint64_t i = 0; i < kPackedDrillFiles; ++i)
      CO_TRY_VOID(co_await put(clients, fmt::format("/small-{}", i), kPackedDrillFileBytes, {}));
    co_await clients.env.sleep(42s);
    constexpr uint64_t kWritten = kPackedDrillFiles * kPackedDrillFileBytes;
    if (used_bytes() <= before + 3 * kWritten) co_return Result<void>();
    co_return fail(Code::kTooLarge, "small writes of {} bytes still hold {}", kWritten,
                   used_bytes() - before);
  }

  Task<Result<void>> write_in_vain(OperatorClients clients) {
    co_await fill_disks(clients.env, 0);
    const Instant began = clients.env.now();
    const auto stored = co_await put(clients, "/refused", random_.between(1000, 200'000), {});
    if (stored) co_return fail(Code::kInvalid, "full disks took a file");
    if (!stored.error().is(Code::kNoSpace)) co_return stored;
    if (clients.env.now() - began <= kPromptRefusal) co_return Result<void>();
    co_return fail(Code::kInvalid, "the refusal took {} ms", to_ms(clients.env.now() - began));
  }

  // Every third file stays, so the space comes back only by compaction.
  Task<Result<void>> write_into_dead_bytes(OperatorClients clients) {
    for (uint64_t i = 0; i < kPackedDrillFiles; ++i)
      if (i % 3 != 0) CO_TRY_VOID(co_await fixture_.remove(clients, fmt::format("/small-{}", i)));
    co_return co_await put(clients, "/compacted", random_.between(50'000, 150'000), {});
  }

  // Like a gateway, the writer has less memory than a block needs.
  Task<Result<void>> stream_into_garbage(OperatorClients clients) {
    co_await fill_disks(clients.env, 0);
    CO_TRY_VOID(co_await fixture_.remove(clients, "/first"));
    co_return co_await put(clients, "/streamed", random_.between(300'000, 800'000),
                           {.pack = false, .write_memory = 64 * limits::kKiB});
  }

  // A tenth of each disk is free. That leaves minutes of grace, but no space for an append block.
  Task<Result<void>> append_into_garbage(OperatorClients clients) {
    co_await fill_disks(clients.env, 900 * limits::kKiB);
    CO_TRY_VOID(co_await fixture_.remove(clients, "/second"));
    CO_TRY(appender, co_await clients.client.open_append("/log", {}));
    const Buffer record = make_bytes(random_.between(1, 5000), random_.next());
    CO_TRY_VOID(co_await appender->append(record));
    fixture_.files()["/log"] = record.text();
    co_return Result<void>();
  }

  Random random_;
  DrillFixture fixture_;
};

}  // namespace

RunResult run_full_disks_drill(uint64_t seed, bool secure, const RunOptions& options) {
  return FullDisksDrill(seed, secure, options).run();
}

}  // namespace dogfs::sim
