#include "nodes/chunk/disk_reattacher.h"

#include <algorithm>
#include <optional>

#include "core/base/words.h"
#include "core/chunk/append_disks.h"
#include "core/chunk/disks.h"
#include "core/env/nursery.h"
#include "nodes/chunk/directory_starts.h"
#include "nodes/chunk/disk_balancer.h"
#include "nodes/chunk/heartbeat.h"
#include "nodes/chunk/shard_verdicts.h"

namespace dogfs::nodes {
namespace {

constexpr Duration kFailedDiskProbeEvery = 2s;
constexpr Duration kFirstProbation = 10s;
constexpr Duration kProbationMax = 1h;
constexpr Duration kFailuresForgottenAfter = 24h;  // time in use without a failure

}  // namespace

// A server with one disk has nothing to watch: it stops when that disk fails.
Task<> DiskReattacher::run() {
  if (parts_.disks.count() == 1) co_return;
  co_await nursery(env_, [this](Nursery& children) {
    for (size_t disk = 0; disk < parts_.disks.count(); ++disk) children.spawn(watch(disk));
    return children.join();
  });
}

Task<> DiskReattacher::watch(size_t disk) {
  for (Duration probation = kFirstProbation;; probation = std::min(2 * probation, kProbationMax)) {
    const Instant since = env_.now();
    while (!parts_.disks.failed(disk)) co_await env_.sleep(kFailedDiskProbeEvery);
    if (env_.now() - since >= kFailuresForgottenAfter) probation = kFirstProbation;
    co_await wait_until_well(disk, probation);
    if (const auto back = co_await take_back(disk); !back)
      parts_.disks.leave_out(disk, back.error());
  }
}

Task<> DiskReattacher::wait_until_well(size_t disk, Duration probation) {
  const std::string& name = parts_.disks.name(disk);
  std::optional<Instant> well_since;
  for (bool warned = false, announced = false;; co_await env_.sleep(kFailedDiskProbeEvery)) {
    const auto works = co_await parts_.disks.probe_failed(disk);
    if (!works) {
      well_since.reset();
      if (works.error().is(Code::kPrecondition) && !std::exchange(warned, true))
        env_.log().warning("data directory {} is not used: {}", name, works.error().message);
      continue;
    }
    if (!std::exchange(announced, true))
      env_.log().info("data directory {} works again; it is used once it has worked for {}", name,
                      seconds_in_words(static_cast<uint64_t>(probation / 1s)));
    if (!well_since) well_since = env_.now();
    if (env_.now() - *well_since >= probation) co_return;
  }
}

Task<Result<void>> DiskReattacher::take_back(size_t disk) {
  CO_TRY_VOID(co_await parts_.disks.reopen(disk));
  CO_TRY_VOID(co_await parts_.heartbeat.announce(disk));
  co_await parts_.balancer.recover(disk);
  CO_TRY(logs, co_await parts_.logs.reopen(disk));
  while (!parts_.logs.is_settled(disk)) CO_TRY_VOID(co_await parts_.logs.settle_stand_ins(disk));
  CO_TRY_VOID(parts_.disks.take_back(disk));
  env_.log().info("data directory {} is used again, with {}", parts_.disks.name(disk),
                  counted(parts_.disks.store(disk)->shard_count(), "shard"));
  for (const auto& name : logs) parts_.verdicts.doubt(name);
  for (const auto& name : parts_.starts.take_lost_logs()) parts_.verdicts.doubt(name);
  parts_.heartbeat.report_soon();
  co_return Result<void>();
}

}  // namespace dogfs::nodes
