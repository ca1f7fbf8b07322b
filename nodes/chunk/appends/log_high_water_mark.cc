#include "nodes/chunk/appends/log_high_water_mark.h"

#include <algorithm>

#include "core/base/coding.h"
#include "core/chunk/disks.h"
#include "core/env/disk.h"
#include "core/env/env.h"
#include "core/proto/cluster_messages.h"

namespace dogfs::nodes {
namespace {

// "DOGPLACE" | u64 cluster | u32 incarnation | u64 index | u64 term | u32 CRC32C of all before
constexpr std::string_view kPlaceFile = "log-position";
constexpr std::string_view kPlaceMagic = "DOGPLACE";
constexpr size_t kPlaceBytes = 40;
constexpr Duration kWritePlaceEvery = 2s;  // limited, as each write syncs every disk

}  // namespace

Task<> LogHighWaterMark::load_saved() {
  for (size_t disk = 0; disk < disks_.count(); ++disk) {
    if (disks_.failed(disk)) continue;
    if (const auto place = co_await read(disk)) furthest_ = std::max(furthest_, *place);
  }
}

Task<> LogHighWaterMark::run() {
  for (;;) {
    co_await advanced_.wait();
    advanced_.reset();
    for (size_t disk = 0; disk < disks_.count(); ++disk) {
      if (disks_.failed(disk)) continue;
      if (const auto written = co_await write(disk, furthest_); !written)
        env_.log().debug("{} of {}: {}", kPlaceFile, disks_.name(disk), written.error());
    }
    co_await env_.sleep(kWritePlaceEvery);
  }
}

void LogHighWaterMark::advance_mark(const proto::LogMark& mark) {
  const Place place{mark.incarnation, mark.index.value, mark.term.value};
  if (place <= furthest_) return;
  furthest_ = place;
  advanced_.set();
}

proto::LogMark LogHighWaterMark::furthest() const {
  return {furthest_.incarnation, LogIndex(furthest_.index), Term(furthest_.term)};
}

Task<Result<LogHighWaterMark::Place>> LogHighWaterMark::read(size_t disk) {
  CO_TRY(file,
         co_await disks_.env(disk).disk().open(disks_.path(disk, kPlaceFile), OpenMode::kRead));
  CO_TRY(bytes, co_await file->read(0, kPlaceBytes));
  Decoder in(bytes.view());
  const bool ours =
      in.raw(kPlaceMagic.size()) == kPlaceMagic && in.u64() == disks_.identity().cluster.value;
  Place place;
  place.incarnation = in.u32();
  place.index = in.u64();
  place.term = in.u64();
  const uint32_t checksum = in.u32();
  if (!ours || !in.at_end() ||
      checksum != crc32c(bytes.view().first(kPlaceBytes - sizeof(checksum))))
    co_return fail(Code::kCorrupt, "{} is damaged", kPlaceFile);
  co_return place;
}

// Overwrites the file in place, so that this works on a full disk, too.
Task<Result<void>> LogHighWaterMark::write(size_t disk, Place place) {
  Encoder out;
  out.raw(kPlaceMagic).u64(disks_.identity().cluster.value);
  out.u32(place.incarnation).u64(place.index).u64(place.term);
  out.u32(crc32c(as_bytes(out.bytes())));
  Disk& on = disks_.env(disk).disk();
  CO_TRY(file, co_await on.open(disks_.path(disk, kPlaceFile), OpenMode::kAlways));
  CO_TRY(length, co_await file->size());
  CO_TRY_VOID(co_await file->write(0, Buffer::take(std::move(out).take())));
  CO_TRY_VOID(co_await file->sync());
  if (length == 0) CO_TRY_VOID(co_await on.sync_directory(disks_.path(disk)));
  co_return Result<void>();
}

}  // namespace dogfs::nodes
