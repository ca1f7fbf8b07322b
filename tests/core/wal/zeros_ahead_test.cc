// Tests that small WAL batches overwrite preallocated zeros (core/wal/README.md, "Zeros ahead").
#include <set>

#include "sim/world/disk_content.h"

#include "tests/core/wal/scripted_log.h"

#include "tests/doctest.h"

namespace dogfs::wal {
namespace {

constexpr uint64_t kZeroedSegmentBytes = 32 * limits::kKiB;

uint64_t first_segment_bytes(Rig& rig) {
  return (*rig.host.disk_image().open("log/" + segment_name(1), OpenMode::kRead))->size();
}

// Grows the first segment over zeros up to its limit, and goes on into the second.
Task<> small_batches(Env&, Nursery&, Wal& wal, Rig& rig) {
  int durable = 0;
  co_await append_and_wait(wal, rig.ledger, GroupId(1), {std::string(22'000, 'x')}, durable);
  std::set<uint64_t> lengths;
  while (wal.segments() == 1) {
    co_await append_and_wait(wal, rig.ledger, GroupId(1), {std::string(500, 'y')}, durable);
    lengths.insert(first_segment_bytes(rig));
  }
  CHECK_EQ(lengths.size(), 2);
  CHECK_EQ(first_segment_bytes(rig), kZeroedSegmentBytes);
}

TEST_CASE("small batches seldom lengthen a segment, and survive a crash at every operation") {
  Rig whole(1);
  play(whole, kZeroedSegmentBytes, small_batches);
  for (uint64_t n = 1; n <= whole.host.disk_model().operations(); ++n) {
    for (const bool power : {false, true}) {
      Rig rig(n);
      rig.host.disk_model().set_trap(n, [&] {
        rig.end_life(power);
        return true;
      });
      play(rig, kZeroedSegmentBytes, small_batches);
      rig.host.disk_model().clear_trap();
      live(rig, 2, kZeroedSegmentBytes);
      rig.end_life(true);
      check_sound(rig);
    }
  }
}

TEST_CASE("a disk without space for the zeros still takes the batch") {
  Rig rig(1);
  play(rig, kZeroedSegmentBytes, [](Env&, Nursery&, Wal& wal, Rig& r) -> Task<> {
    int durable = 0;
    co_await append_and_wait(wal, r.ledger, GroupId(1), {std::string(22'000, 'x')}, durable);
    auto& image = r.host.disk_image();
    image.set_capacity(image.capacity() - image.space().free_bytes + 1000);
    co_await append_and_wait(wal, r.ledger, GroupId(1), {"fits"}, durable);
    image.set_capacity(1 << 30);
  });
  rig.end_life(true);
  check_sound(rig);
}

}  // namespace
}  // namespace dogfs::wal
