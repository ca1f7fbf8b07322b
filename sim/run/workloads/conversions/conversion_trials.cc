#include "sim/run/workloads/conversions/conversion_trials.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "core/env/nursery.h"
#include "core/placement/growth_room.h"
#include "nodes/client/memory_stream.h"
#include "nodes/client/procedures/conversions.h"
#include "sim/check/content.h"
#include "sim/world/disk_image.h"

namespace dogfs::sim {
namespace {

constexpr const char* kTrialTop = "/converted-trials";
constexpr const char* kTrialTree = "/converted-trials/tree";
constexpr const char* kTrialNeighbour = "/converted-trials/neighbour";
constexpr uint64_t kTrialFiles = 3;
// An inline file would need no conversion.
constexpr uint64_t kTrialFileBytes = limits::kInlineBytesMax + 1;
constexpr Duration kTrialEndsWithin = 90s;
constexpr Duration kTrialPoll = 250ms;
constexpr Duration kTrialWatchedFor = 4s;  // long enough to convert a trial's tree

}  // namespace

Task<bool> ConversionTrials::run(Trial trial) {
  const Instant began = run_.errors.now();
  Result<void> tried;
  switch (trial) {
    case Trial::kOwnRateAndCancel: tried = co_await try_own_rate_and_cancel(); break;
    case Trial::kBusyClients: tried = co_await try_busy_clients(); break;
    case Trial::kRemovedTree: tried = co_await try_removed_tree(); break;
    case Trial::kLowSpace:
      tried = co_await try_low_space();
      for (Host* host : run_.simulation->cluster.chunk()) host->disk_image().remove_foreign_bytes();
      if (tried) co_await demand_end(kTrialTree, "although the disks have room again");
      break;
  }
  if (!tried)
    run_.errors.judge("a trial of conversions", began, tried.error(),
                      trial == Trial::kLowSpace ? Code::kNoSpace : ExpectedCodes());
  std::ignore = co_await client_.remove(kTrialTop, true, true);
  co_return tried.has_value();
}

Task<Result<void>> ConversionTrials::add_file(std::string directory, nodes::PutOptions options) {
  nodes::MemorySource source(make_bytes(kTrialFileBytes, env_.random().next()));
  options.size = kTrialFileBytes;
  CO_TRY_VOID(
      co_await client_.put(fmt::format("{}/f{}", directory, ++files_), source, std::move(options)));
  co_return Result<void>();
}

Task<Result<void>> ConversionTrials::make_tree(std::string path, placement::Policy policy) {
  CO_TRY_VOID(co_await client_.make_directory(path, true, policy));
  for (uint64_t i = 0; i < kTrialFiles; ++i) {
    nodes::PutOptions options;
    options.pack = false;
    options.policy = policy;
    CO_TRY_VOID(co_await add_file(path, std::move(options)));
  }
  co_return Result<void>();
}

Task<Result<void>> ConversionTrials::convert(std::string path, placement::Policy policy,
                                             std::optional<uint64_t> rate) {
  CO_TRY_VOID(co_await client_.set_layout(path, {.policy = policy}, false));
  co_return co_await procedures::convert_tree(client_, path, rate);
}

// An empty path demands that no conversion and no marked block are left.
Task<> ConversionTrials::demand_end(std::string path, std::string situation) {
  for (const Instant end = env_.now() + kTrialEndsWithin; env_.now() < end;) {
    co_await env_.sleep(kTrialPoll);
    const auto all = co_await procedures::list_conversions(client_);
    if (!all) continue;
    if (path.empty()
            ? all->conversions.empty() && all->blocks == 0
            : std::ranges::count(all->conversions, path, &metadata::ListedConversion::path) == 0)
      co_return;
  }
  run_.violations.add(Oracle::kRedundancy, "a conversion does not end {}", situation);
}

Task<Result<void>> ConversionTrials::demand_unconverted(std::string path, placement::Policy policy,
                                                        uint64_t files, std::string situation) {
  CO_TRY(plan, co_await procedures::plan_conversion(client_, path, policy));
  if (plan.raw_bytes_after != files * placement::bytes_on_disks(kTrialFileBytes, policy))
    run_.violations.add(
        Oracle::kSpace,
        "{}, {} files of {} should be unconverted; the plan has {} files and {} bytes on disks",
        situation, files, path, plan.files, plan.raw_bytes_before);
  co_return Result<void>();
}

Task<Result<void>> ConversionTrials::try_own_rate_and_cancel() {
  CO_TRY_VOID(co_await make_tree(kTrialNeighbour, small_));
  CO_TRY_VOID(co_await make_tree(kTrialTree, small_));
  CO_TRY_VOID(co_await convert(kTrialNeighbour, large_, 0));
  CO_TRY_VOID(co_await convert(kTrialTree, large_));
  co_await demand_end(kTrialTree, "while another conversion is paused");
  CO_TRY_VOID(co_await demand_unconverted(kTrialTree, large_, 0, "after its conversion"));
  CO_TRY_VOID(co_await procedures::cancel_conversion(client_, kTrialNeighbour));
  co_await demand_end("", "after it was cancelled");
  co_return co_await demand_unconverted(kTrialNeighbour, large_, kTrialFiles,
                                        "after a paused conversion was cancelled");
}

// Removes a file for each new file, so that the tree stays small.
Task<> ConversionTrials::keep_adding() {
  for (;; co_await env_.sleep(150ms)) {
    nodes::PutOptions options;
    options.pack = false;
    options.policy = small_;
    if (co_await add_file(kTrialTree, std::move(options)))
      std::ignore = co_await client_.remove(fmt::format("{}/f{}", kTrialTree, files_ - kTrialFiles),
                                            false, true);
  }
}

Task<Result<void>> ConversionTrials::try_busy_clients() {
  CO_TRY_VOID(co_await make_tree(kTrialTree, small_));
  CO_TRY_VOID(co_await convert(kTrialTree, large_));
  co_await nursery(env_, [this](Nursery& children) {
    children.spawn(keep_adding());
    return demand_end(kTrialTree, "while a client adds and removes files");
  });
  co_return Result<void>();
}

// Other programs fill the disks to just above SPACE_LOW.
Task<Result<void>> ConversionTrials::try_low_space() {
  CO_TRY_VOID(co_await make_tree(kTrialTree, small_));
  for (Host* host : run_.simulation->cluster.chunk()) {
    DiskImage& disk = host->disk_image();
    const uint64_t free = disk.space().free_bytes;
    disk.add_foreign_bytes(free - std::min(free, disk.capacity() / 100 * 9));
  }
  co_await env_.sleep(kTrialWatchedFor);
  CO_TRY(status, co_await client_.cluster_status());
  if (placement::growth_room(status.map) > 0)
    co_return fail(Code::kUnavailable, "the chunk servers have not reported their full disks");
  if (co_await procedures::check_conversion_fits(client_, kTrialTree, large_))
    run_.violations.add(Oracle::kSpace, "a conversion is accepted although it has no room to grow");
  CO_TRY_VOID(co_await convert(kTrialTree, large_));
  co_await env_.sleep(kTrialWatchedFor);
  co_return co_await demand_unconverted(kTrialTree, large_, kTrialFiles, "on nearly full disks");
}

Task<Result<void>> ConversionTrials::try_removed_tree() {
  CO_TRY_VOID(co_await make_tree(kTrialTree, small_));
  CO_TRY_VOID(co_await convert(kTrialTree, large_, 0));
  CO_TRY_VOID(co_await client_.remove(kTrialTree, true, false));
  co_await demand_end("", "after its tree was removed");
  co_return Result<void>();
}

}  // namespace dogfs::sim
