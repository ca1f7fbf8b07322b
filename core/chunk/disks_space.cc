// Disks: how much free space a disk really has. Free bytes are misleading when inodes have run out,
// when a quota is reached, or when two directories share a file system.
#include <algorithm>
#include <map>

#include "core/base/limits.h"
#include "core/chunk/disks.h"
#include "core/chunk/disks_directory.h"
#include "core/env/disk.h"
#include "core/placement/space_verdict.h"

namespace dogfs::chunk {
namespace {

constexpr std::string_view kSpaceProbeFile = "probe.room";
constexpr uint64_t kFreeFilesMin = 4;  // headroom for shards begun before the next check
constexpr uint64_t kSpaceProbeBytesMin = 4 * limits::kKiB;
constexpr int kSpaceProbes = 3;  // a disk is full only if all probes fail
// A disk that fails now and then is not full, and its writers must not be told to remove files.
constexpr int kProbesAfterOtherError = 24;
constexpr Duration kSpaceProbeInterval = 100ms;
constexpr Duration kRefusingProbeInterval = 2s;

}  // namespace

std::string Disks::Directory::no_space_reason() const {
  if (space.read_only) return "its file system is read-only";
  if (space.free_files < kFreeFilesMin) return "its file system has no free inodes";
  return refusal;
}

Task<Result<std::unique_ptr<ShardWriter>>> Disks::Directory::begin(ShardName shard,
                                                                   StripeShape shape,
                                                                   uint64_t expected_bytes,
                                                                   ShardOrigin origin,
                                                                   SpaceUse purpose) {
  shard_bytes = std::min<uint64_t>(expected_bytes, limits::kBlockBytesMax);
  auto writer = co_await store->begin(shard, shape, expected_bytes, std::move(origin), purpose);
  uncreated.reset();
  if (!writer && writer.error().is(Code::kIo)) uncreated.emplace(shard, shape);
  if (uncreated || (!writer && writer.error().is(Code::kNoSpace))) refused.set();
  co_return writer;
}

// The probe file is unlinked before it grows, so that a crash leaks no space.
Task<Result<void>> Disks::Directory::probe_free_space(uint64_t bytes) {
  if (uncreated) {
    const auto writer = co_await store->begin(uncreated->first, uncreated->second, 0);
    if (!writer && writer.error().is(Code::kIo)) co_return fail(writer.error());
    uncreated.reset();
    if (writer) co_await (*writer)->abort();
  }
  Disk& guarded = use->guard;
  const std::string path = disk_path(place.path, kSpaceProbeFile);
  CO_TRY(file, co_await guarded.open(path, OpenMode::kAlways));
  CO_TRY_VOID(co_await guarded.remove(path));
  co_return co_await file->extend(0, bytes);
}

bool Disks::has_room(size_t index) const { return directories_[index]->no_space_reason().empty(); }

void Disks::tell_of_change() const {
  if (changed_) changed_();
}

// Probes the disk's free space after a refused write, for as long as refusals last.
Task<> Disks::watch_room(Directory& directory) {
  for (;;) {
    co_await directory.refused.wait();
    directory.refused.reset();
    std::string refusal = co_await find_refusal(directory);
    if (directory.failed()) refusal.clear();
    if (!refusal.empty() && directory.refusal.empty())
      env_.log().warning("data directory {} takes no shards: {}", directory.name, refusal);
    directory.refusal = std::move(refusal);
    tell_of_change();
    if (!directory.refusal.empty()) directory.refused.set();
    co_await env_.sleep(directory.refusal.empty() ? kSpaceProbeInterval : kRefusingProbeInterval);
  }
}

// Returns why no shard fits; empty if a shard fits, or if the reported space already shows that.
Task<std::string> Disks::find_refusal(Directory& directory) {
  const uint64_t bytes = std::max(directory.shard_bytes, kSpaceProbeBytesMin);
  Result<void> made;
  const auto probes = [&made] {
    return made || made.error().is(Code::kNoSpace) ? kSpaceProbes : kProbesAfterOtherError;
  };
  for (int trial = 0; trial < probes(); ++trial) {
    const auto space = co_await look_at_space(directory);
    if (!space || space->read_only || space->free_files < kFreeFilesMin ||
        judge_disk(*space, 2 * bytes, SpaceUse::kNewData) != placement::SpaceVerdict::kFits)
      co_return "";
    made = co_await directory.probe_free_space(bytes);
    if (made || made.error().is(Code::kUnavailable)) co_return "";
  }
  // A disk that cannot be written at all is about to fail; it is not full.
  if (!made.error().is(Code::kNoSpace) && !co_await try_out(directory, 1)) co_return "";
  co_return made.error().message;
}

void Disks::warn_of_shared_disks() const {
  std::map<uint64_t, const Directory*> first_on;
  for (const auto& directory : directories_) {
    if (directory->space.device == 0) continue;
    const auto [first, is_new] = first_on.emplace(directory->space.device, directory.get());
    if (is_new) continue;
    env_.log().warning(
        "data directories {} and {} are on the same file system. Its space counts once, and both "
        "fail together. Give one --data for each disk",
        first->second->name, directory->name);
  }
}

void Disks::divide_shared_space(std::vector<Status>& all) {
  std::map<uint64_t, uint64_t> sharers;
  for (const Status& status : all) ++sharers[status.space.device];
  for (Status& status : all) {
    if (status.space.device == 0) continue;
    status.space.total_bytes /= sharers[status.space.device];
    status.space.free_bytes /= sharers[status.space.device];
  }
}

}  // namespace dogfs::chunk
