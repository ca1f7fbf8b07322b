// Requests that no correct mount sends, mixed with requests that make sense.
#include <array>
#include <string>
#include <vector>

#include "core/namespace/api/objects/labels.h"

#include "tests/core/namespace/posix/posix_fixture.h"

#include "tests/doctest.h"

namespace dogfs::metadata {
namespace {

class MalformedRequests {
 public:
  explicit MalformedRequests(uint64_t seed) : random_(seed) {
    if (seed % 4 == 0) fs_.split(kRootGroup);
    fs_.must(SetTrash{.seconds = seed % 2 * 100});
    fs_.must(MakeDirectory{.path = "/top/d"});
    if (seed % 3 == 0) fs_.encrypt("/top/d");
    const InodeName file = fs_.create("/top/a");
    ContentChange scattered;
    for (uint64_t i = 0; i < 100; ++i) scattered.ranges.push_back({3 * i, 1});
    fs_.change(fs_.writing(file, scattered, std::string(100, 's'), PosixFixture::Via::kPack));
  }

  // Sends one random request, and checks the invariants. Returns whether it succeeded.
  bool step() {
    const Operation operation = any_operation();
    CAPTURE(operation_name(operation));
    if (random_.chance(1, 8)) fs_.asker = Asker{.user = "ada", .root = random_.chance(1, 2)};
    const auto before = fs_.rows();
    const bool done = verdict_of(fs_.ask(operation)) == "ok";
    fs_.asker.reset();
    // A refusal must change no row, except with several groups, which record transaction order.
    if (!done && fs_.groups.size() == 1) REQUIRE((fs_.rows() == before));
    fs_.check_all();
    std::ignore = fs_.read(InodeQuery{.path = random_.chance(1, 3) ? path() : "",
                                      .inode = name(),
                                      .access = static_cast<uint32_t>(number()),
                                      .labels = true,
                                      .locate = FileRange{number(), number()},
                                      .room = true});
    if (random_.chance(1, 20)) fs_.clean_up();
    return done;
  }

 private:
  bool rarely() { return random_.chance(1, 8); }
  uint64_t number() {
    constexpr std::array<uint64_t, 6> kEdges{
        0, 1, UINT64_MAX, INT64_MAX, limits::kFileBytesMax, limits::kFileBytesMax - 1};
    return rarely() ? kEdges[random_.below(kEdges.size())] : random_.below(120);
  }
  std::string path() {
    constexpr std::array kOdd{
        "",        "/",       "top",          "/top/",        "/top/\xff",
        "/.packs", "/.trash", "/top/a/below", "/top/%s3-own", "/.packs/rs-4-2.0"};
    constexpr std::array kUsual{"/top/a", "/top/b", "/top/c", "/top/d", "/top/d/a", "/top/d/b"};
    return rarely() ? kOdd[random_.below(kOdd.size())] : kUsual[random_.below(kUsual.size())];
  }
  // Picks the handle of any file row, including spans, leases, hard links, packs and uploads.
  FileHandle handle() {
    std::vector<FileHandle> all{{InodeId(number()), InodeId(number())}};
    for (const auto& [row, value] : fs_.rows())
      if (const key::Parsed key = *key::parse(row); key.tag == Tag::kFile)
        all.push_back({InodeId(key.id), key::file_of(key.tail)});
    return all[random_.below(all.size())];
  }
  InodeId directory() { return rarely() ? handle().home : InodeId(); }
  InodeName name() {
    InodeName out{handle(), directory(), {path()}};
    const auto found = fs_.read(InodeQuery{.path = out.opening.path});
    if (!found || rarely()) return out;
    if (const auto& status = std::get<InodeFound>(*found).status; status.file.file)
      out.file = status.file;
    return out;
  }

  WriteInode plausible_write() {
    const InodeName file = name();
    const uint64_t length = random_.between(1, 30);
    const ContentChange change{.ranges = {{number(), length}}};
    const auto found = fs_.read(InodeQuery{.inode = file});
    if (file.is_directory() || !found || std::get<InodeFound>(*found).obstacle != Obstacle::kNone)
      return {.inode = file};
    if (rarely()) {
      const CopiedPayload source{name(), number()};
      return {.inode = file,
              .bytes = ContentChange{.ranges = {{number(), number()}}, .copied = source}};
    }
    return fs_.writing(file, change, std::string(length, 'w'),
                       static_cast<PosixFixture::Via>(random_.below(3)));
  }

  void spoil(ContentChange& change) {
    switch (random_.below(16)) {
      case 0: change.length = number(); break;
      case 1: change.length_min = number(); break;
      case 2: change.hole = {number(), number()}; break;
      case 3: change.ranges.push_back({number(), number()}); break;
      case 4: change.at_end = true; break;
      case 5: change.upload = handle(); break;
      case 6: change.merges = contents_of_any(); break;
      case 7: change = {.length = number()}; break;
      case 8:
        if (change.packed) change.packed->block_offset = number();
        break;
      case 9:
        if (change.packed) change.packed->pack = handle();
        break;
      default: break;
    }
  }
  uint64_t contents_of_any() {
    const auto found = fs_.read(InodeQuery{.inode = name()});
    return found ? std::get<InodeFound>(*found).status.contents : number();
  }

  WriteInode write() {
    WriteInode out = plausible_write();
    for (int i = 0; i < 2 && out.bytes; ++i) spoil(*out.bytes);
    if (random_.chance(1, 16)) out.claim = handle().file;
    if (rarely())
      out.key = {static_cast<uint32_t>(random_.below(3)),
                 std::string(kKeySeedBytes - random_.below(2), 's')};
    if (rarely()) out.change.mode = static_cast<uint16_t>(number());
    if (rarely())
      out.change.label = {LabelKind::kXattr, std::string(random_.below(2), 'n'), "value"};
    if (rarely()) out.changed = WallTime{static_cast<int64_t>(number())};
    out.writer = random_.below(3);
    out.closes = rarely();
    return out;
  }

  CreateEntry creation() {
    CreateEntry out{path(), directory(), rarely()};
    if (random_.chance(1, 4)) out.type = static_cast<FileType>(random_.below(6));
    if ((out.type == FileType::kSymlink) != rarely()) out.target = path();
    if (rarely()) out.device = number();
    if (rarely()) out.attributes.mode = static_cast<uint16_t>(number());
    out.replaces = rarely();
    out.writer = random_.below(3);
    return out;
  }

  Operation any_operation() {
    switch (random_.below(26)) {
      case 0:
      case 1:
      case 2: return creation();
      case 3:
      case 4: return LinkEntry{path(), directory(), name()};
      case 5: return RemoveEntry{path(), directory(), rarely(), rarely()};
      case 6: return MoveEntry{path(), directory(), path(), directory(), rarely()};
      case 7: return ClaimFile{name()};
      case 8: return RenewClaims{{handle(), handle()}};
      case 9:
        return LockFile{name().file,
                        {handle().file, 0, rarely(), LockType::kExclusive, number(), number()}};
      case 10: return AbandonUpload{handle(), Epoch(random_.between(1, 3))};
      case 11: return HoldFile{.file = handle(), .contents = rarely() ? number() : 0};
      case 12: return StartUpload{.for_file = name()};
      case 13: return Copy{.from = path(), .to = path()};
      case 14: return Truncate{path(), number()};
      case 15: return Concatenate{.path = path(), .sources = {path()}};
      case 16:
        return Publish{.file = handle(), .epoch = Epoch(random_.between(1, 3)), .path = path()};
      case 17:
        if (!rarely()) return OpenAppend{.path = path()};
        return SetAttributes{.path = "/top",
                             .labels = {{LabelKind::kXattr, std::string(kVersioningLabel),
                                         rarely() ? "Suspended" : "Enabled"}}};
      default: return write();
    }
  }

  Random random_;
  PosixFixture fs_;
};

TEST_CASE("whatever a mount sends, a refusal writes nothing and the state stays sound") {
  constexpr int kRequests = 150;
  const uint64_t seeds = seeds_to_run(12);
  uint64_t done = 0;
  for (uint64_t seed = 1; seed <= seeds; ++seed) {
    CAPTURE(seed);
    MalformedRequests requests(seed);
    for (int step = 0; step < kRequests; ++step) {
      CAPTURE(step);
      if (requests.step()) ++done;
    }
  }
  CHECK_GT(done, seeds * kRequests / 8);  // most are refused, but not all
}

}  // namespace
}  // namespace dogfs::metadata
