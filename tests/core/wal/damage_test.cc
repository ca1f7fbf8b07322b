#include "sim/world/disk_content.h"

#include "tests/core/wal/scripted_log.h"

#include "tests/doctest.h"

namespace dogfs::wal {
namespace {

constexpr uint64_t kSlotBytes = 4096;  // the size of one slot in wal.extent

TEST_CASE("damage of a batch is told from a torn tail even when power was cut before its marker") {
  Rig rig(1);
  play(rig, 2048, [](Env&, Nursery&, Wal& wal, Rig& r) -> Task<> {
    int durable = 0;
    co_await append_and_wait(wal, r.ledger, GroupId(1), {"promised"}, durable);
  });
  rig.end_life(true);  // cuts the power before the batch's sync marker is durable
  play(rig, 2048, [](Env& env, Nursery&, Wal&, Rig&) { return env.sleep(1ms); });
  rig.end_life(false);
  REQUIRE(rig.host.disk_image().rot("log/" + segment_name(1), kSegmentHeaderBytes + 50, 1));
  live(rig);
  REQUIRE(rig.ledger.open_error);
  CHECK_EQ(rig.ledger.open_error->code, Code::kCorrupt);
}

// A log of a few segments on a durable disk.
void prepare(Rig& rig) {
  live(rig, 4, 16384);
  rig.end_life(true);
  live(rig, 1, 16384);
  rig.end_life(false);
  REQUIRE_EQ(rig.ledger.complaint, "");
  // Makes the last sync marker durable, as the kernel's writeback eventually would.
  auto& image = rig.host.disk_image();
  const auto file = image.open("log/" + segment_name(1), OpenMode::kRead);
  image.sync(*file, image.sync_mark(*file));
}

TEST_CASE("damage anywhere before the end stops the log from opening, and nothing is cut") {
  Rig probe(3);
  prepare(probe);
  const std::string path = "log/" + segment_name(1);
  probe.host.power_off();
  const size_t size = probe.host.disk_image().durable_bytes(path)->size();
  size_t unnoticed = 0;
  for (size_t at = kSegmentHeaderBytes; at < size; at += 7) {
    Rig rig(3);
    prepare(rig);
    rig.host.power_off();
    auto& image = rig.host.disk_image();
    REQUIRE(image.rot(path, at, at % 8));
    const std::string before = *image.durable_bytes(path);
    live(rig, 1, 16384);
    if (!rig.ledger.open_error) {
      ++unnoticed;
      continue;
    }
    CHECK_EQ(rig.ledger.open_error->code, Code::kCorrupt);
    CHECK(rig.ledger.open_error->message.contains(path));
    rig.end_life(true);
    CHECK((*image.durable_bytes(path) == before));
  }
  // Only damage to the last marker can go unnoticed.
  CHECK_LE(unnoticed, kFrameHeaderBytes / 7 + 1);
}

// Writes a log of several segments, and has its first segments deleted.
Task<> many_segments(Env& env, Nursery&, Wal& wal, Rig& rig) {
  for (int i = 0; i < 40; ++i) {
    const std::vector<std::string> records = {std::string(300, 'x')};
    const auto ticket = wal.append(GroupId(1), records);
    REQUIRE(ticket);
    rig.ledger.take(*ticket, GroupId(1), records);
    REQUIRE(co_await wal.durable(*ticket));
    rig.ledger.promise(*ticket);
    if (i == 10) wal.release(GroupId(1), rig.ledger.released[GroupId(1)] = ticket->first());
  }
  co_await env.sleep(5ms);
  CHECK(wal.segments() > 4);
}

std::vector<std::string> segment_files(Rig& rig) {
  std::vector<std::string> files = rig.host.disk_image().files();
  std::erase_if(files, [](const std::string& path) { return !path.starts_with("log/wal-"); });
  return files;
}

void must_be_damaged(Rig& rig, const std::string& naming) {
  live(rig);
  REQUIRE(rig.ledger.open_error);
  CHECK_EQ(rig.ledger.open_error->code, Code::kCorrupt);
  CHECK(rig.ledger.open_error->message.contains(naming));
}

TEST_CASE("a missing segment stops the log from opening, at its beginning and its end, too") {
  size_t segments = 1;
  for (size_t i = 0; i < segments; ++i) {
    for (const bool reopened : {false, true}) {
      Rig rig(5);
      play(rig, 2048, many_segments);
      rig.end_life(true);
      if (reopened) live(rig, 1);
      if (reopened) rig.end_life(true);
      const auto files = segment_files(rig);
      segments = std::max(segments, files.size());
      CHECK(files.front() != "log/" + segment_name(1));
      if (i >= files.size()) continue;
      REQUIRE(rig.host.disk_image().remove(files[i]));
      must_be_damaged(rig, files[i]);
    }
  }
  CHECK(segments > 4);
}

TEST_CASE("a log of which only the extent is left is damaged") {
  Rig rig(5);
  live(rig);
  rig.end_life(true);
  for (const auto& file : segment_files(rig)) REQUIRE(rig.host.disk_image().remove(file));
  must_be_damaged(rig, "log/wal-");
}

TEST_CASE("a last segment without a header is damaged, once it was in use") {
  Rig rig(5);
  play(rig, 2048, many_segments);
  rig.end_life(true);
  auto& image = rig.host.disk_image();
  const std::string last = segment_files(rig).back();
  const auto file = image.open(last, OpenMode::kWrite);
  REQUIRE(image.truncate(*file, 0));
  must_be_damaged(rig, last);
}

// Rewrites the log as an older build, which had no wal.extent file, would have left it.
void become_old(Rig& rig) {
  auto& image = rig.host.disk_image();
  REQUIRE(image.remove("log/wal.extent"));
  uint64_t sequence = 0;
  for (const std::string& path : segment_files(rig)) {
    const auto file = image.open(path, OpenMode::kWrite);
    REQUIRE(file);
    const auto bytes = image.read(*file, 0, kSegmentHeaderBytes);
    REQUIRE(bytes);
    if (sequence == 0) sequence = *parse_segment_name(path.substr(path.rfind('/') + 1));
    auto header = decode_segment_header(bytes->view(), {ClusterId(1), StoreId(2), sequence++});
    REQUIRE(header);
    header->version = 1;
    REQUIRE(image.write(*file, 0, Buffer::take(encode_segment_header(*header))));
    image.sync(*file, image.sync_mark(*file));
  }
}

TEST_CASE("a log without an extent, as it was written once, opens and gets one") {
  Rig rig(5);
  play(rig, 2048, many_segments);
  rig.end_life(true);
  auto& image = rig.host.disk_image();
  become_old(rig);
  check_sound(rig);
  const std::string first = segment_files(rig).front();
  REQUIRE(image.remove(first));
  must_be_damaged(rig, first);
}

TEST_CASE("a log that lost its extent is damaged: where it ended is not known") {
  Rig rig(5);
  play(rig, 2048, many_segments);
  rig.end_life(true);
  REQUIRE(rig.host.disk_image().remove("log/wal.extent"));
  must_be_damaged(rig, "extent");
}

TEST_CASE("a log without an extent opens on a full disk, and makes one when there is space") {
  Rig rig(5);
  play(rig, 2048, many_segments);
  rig.end_life(true);
  auto& image = rig.host.disk_image();
  become_old(rig);
  image.set_capacity(1);
  rig.world.after(50ms, [&] { image.set_capacity(1 << 30); });
  live(rig, 4);
  CHECK_FALSE(rig.ledger.open_error);
  CHECK(rig.ledger.refusals > 0);
  rig.end_life(true);
  const std::string last = segment_files(rig).back();
  REQUIRE(image.remove(last));
  must_be_damaged(rig, last);
}

TEST_CASE("one slot of the extent may be damaged or unreadable, and is healed; not both") {
  const std::string extent = "log/wal.extent";
  for (const bool unreadable : {false, true}) {
    Rig rig(5);
    play(rig, 2048, many_segments);
    rig.end_life(true);
    auto& image = rig.host.disk_image();
    const auto spoil = [&](uint64_t offset) {
      REQUIRE((unreadable ? image.add_latent_error(extent, offset) : image.rot(extent, offset, 1)));
    };
    for (const uint64_t slot : {0, 1}) {
      live(rig, 1);  // opening the log makes both slots of wal.extent agree
      rig.end_life(true);
      play(rig, 2048, [](Env&, Nursery&, Wal&, Rig&) -> Task<> { co_return; });
      rig.end_life(true);
      spoil(slot * kSlotBytes + 20);
      check_sound(rig);
    }
    play(rig, 2048, [](Env&, Nursery&, Wal&, Rig&) -> Task<> { co_return; });
    rig.end_life(true);
    spoil(20);
    spoil(kSlotBytes + 20);
    must_be_damaged(rig, unreadable ? "cannot be read" : extent);
  }
}

TEST_CASE("reading a log to inspect it changes nothing on the disk") {
  Rig rig(5);
  play(rig, 2048, many_segments);
  rig.host.crash();
  auto& image = rig.host.disk_image();
  const std::string last = segment_files(rig).back();
  const auto file = image.open(last, OpenMode::kWrite);
  REQUIRE(image.write(*file, (*file)->size(), Buffer::copy("a torn tail")));
  const uint64_t size = (*file)->size();
  rig.host.disk_model().clear_trap();
  uint64_t records = 0;
  rig.live([&](Env& env) -> Task<> {
    const auto read = co_await inspect(env, rig.options(), [&](const Record&) -> Result<void> {
      ++records;
      return {};
    });
    CHECK(read.has_value());
  });
  CHECK(records > 20);
  CHECK_EQ((*file)->size(), size);
}

TEST_CASE("a segment that lost its end stops the log from opening") {
  Rig rig(5);
  play(rig, 2048, [](Env&, Nursery&, Wal& wal, Rig& r) -> Task<> {
    int durable = 0;
    for (int i = 0; i < 12; ++i)
      co_await append_and_wait(wal, r.ledger, GroupId(1), {std::string(300, 'x')}, durable);
  });
  rig.end_life(true);
  auto& image = rig.host.disk_image();
  const auto file = image.open("log/" + segment_name(1), OpenMode::kWrite);
  REQUIRE(file);
  REQUIRE(image.truncate(*file, 700));
  live(rig);
  REQUIRE(rig.ledger.open_error);
  CHECK_EQ(rig.ledger.open_error->code, Code::kCorrupt);
}

TEST_CASE("an unreadable sector is damage that names its segment, and nothing is cut") {
  Rig rig(1);
  live(rig, 2, 16384);
  rig.end_life(true);
  auto& image = rig.host.disk_image();
  const std::string path = "log/" + segment_name(1);
  const std::string before = *image.durable_bytes(path);
  REQUIRE(image.add_latent_error(path, 600));
  live(rig, 1, 16384);
  REQUIRE(rig.ledger.open_error);
  CHECK_EQ(rig.ledger.open_error->code, Code::kCorrupt);
  CHECK(rig.ledger.open_error->message.contains(path));
  rig.end_life(true);
  CHECK((*image.durable_bytes(path) == before));
}

}  // namespace
}  // namespace dogfs::wal
