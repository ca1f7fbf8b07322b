// Tests the scrub and the salvage of a log against damage at many places.

#include "core/wal/scrub.h"

#include <string>
#include <string_view>

#include "core/wal/salvage.h"

#include "tests/core/wal/scripted_log.h"

#include "tests/doctest.h"

namespace dogfs::wal {
namespace {

// Appends three frames, which begin with the letters a, b and c.
Task<> append_lettered_frames(Wal& wal, size_t record_bytes) {
  for (const char letter : {'a', 'b', 'c'}) {
    const auto ticket = wal.append(GroupId(1), {std::string(record_bytes, letter)});
    REQUIRE(ticket);
    const auto durable = co_await wal.durable(*ticket);
    REQUIRE(durable);
  }
}

// The first letter of each intact record, with a '-' for each gap.
Task<std::string> salvaged_letters(Env& env, Options log) {
  std::string letters;
  uint64_t last_run = 0;
  const SalvagePlace place{{log.directory}, log.cluster, log.store};
  const auto done = co_await salvage(env, place, [&](std::string_view record, uint64_t run) {
    if (run != last_run) letters += '-';
    last_run = run;
    letters += record.front();
    return Result<void>();
  });
  CHECK(done);
  co_return letters;
}

Task<bool> is_scrubbed_clean(Env& env, Wal& wal) {
  co_return (co_await scrub_segment(env, wal.options(), wal.stored().front())).has_value();
}

TEST_CASE(
    "the scrub finds a bad bit in any byte of a frame, and the salvage loses only that frame") {
  Rig rig(1);
  play(rig, 2048, [](Env& env, Nursery&, Wal& wal, Rig& r) -> Task<> {
    constexpr size_t kFrameBytes = kFrameHeaderBytes + kRecordHeaderBytes + 4;
    constexpr std::string_view kLeft[] = {"-bc", "a-c", "ab"};
    co_await append_lettered_frames(wal, 4);
    const std::string path = segment_path(wal.options(), 1);
    for (size_t at = 0; at < 3 * kFrameBytes; ++at) {
      const bool before = co_await is_scrubbed_clean(env, wal);
      r.host.disk_image().rot(path, kSegmentHeaderBytes + at, 3);
      const bool after = co_await is_scrubbed_clean(env, wal);
      const std::string letters = co_await salvaged_letters(env, wal.options());
      CHECK((before && !after));
      CHECK_EQ(letters, kLeft[at / kFrameBytes]);
      r.host.disk_image().rot(path, kSegmentHeaderBytes + at, 3);
    }
  });
}

TEST_CASE("frames that span several reads pass the scrub, and a bad sector costs one frame") {
  Rig rig(1);
  play(rig, limits::kWalSegmentBytes, [](Env& env, Nursery&, Wal& wal, Rig& r) -> Task<> {
    co_await append_lettered_frames(wal, 300'000);
    const bool before = co_await is_scrubbed_clean(env, wal);
    r.host.disk_image().add_latent_error(segment_path(wal.options(), 1), 450'000);
    const bool after = co_await is_scrubbed_clean(env, wal);
    const std::string letters = co_await salvaged_letters(env, wal.options());
    CHECK((before && !after));
    CHECK_EQ(letters, "a-c");
  });
}

}  // namespace
}  // namespace dogfs::wal
