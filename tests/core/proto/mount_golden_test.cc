// Checks the golden bytes of the rows that mounts add, and of the locations of fragmented files.
#include <string>

#include "core/namespace/store/schema.h"
#include "core/proto/namespace_codec.h"

#include "tests/core/proto/golden.h"
#include "tests/core/proto/golden_examples.h"

#include "tests/doctest.h"

namespace dogfs::proto {
namespace {

using namespace metadata;  // rows and answers

TEST_CASE("rows of mounts have the bytes that they always had") {
  Golden golden("mount_rows");
  const auto check_kept = [&]<class Row>(const std::string& name, const Row& row) {
    const std::string bytes = metadata::encode(row);
    golden.check(name, bytes);
    CHECK((metadata::decode<Row>(bytes) == row));
    CHECK_FALSE(metadata::decode<Row>(bytes + "x").has_value());
    CHECK_FALSE(metadata::decode<Row>(bytes.substr(0, bytes.size() - 1)).has_value());
  };
  const InodeId home = compose_id<InodeId>(Slot(9), Incarnation(2), 300);
  const FileHandle other{home, compose_id<InodeId>(Slot(500), Incarnation(1), 7)};
  const SegmentSlice slice{{3, std::string(kKeySeedBytes, 's')}, 5, 20};
  golden.check("key.times", key::times(home));
  check_kept("times", TimesRow{{-3}, {4}});
  check_kept("settings", SettingsRow{.serves_mounts = true});
  check_kept("settings.all",
             SettingsRow{.settings = {.strategy = placement::StrategyKind::kFirstHealthy},
                         .rolled_back_from = Incarnation(2),
                         .former_inline_bytes = 9000,
                         .serves_mounts = true});
  check_kept("span", FileRow{.state = FileState::kSpan,
                             .extents = {{3, 36, BlockId(home.value), 56}},
                             .content = "abc",
                             .pieces = {{PieceKind::kHole, 300},
                                        {PieceKind::kInline, 2, 1},
                                        {PieceKind::kExtents, 7, 0, slice}},
                             .posix = {.sharers = 2}});
  check_kept("file",
             FileRow{.state = FileState::kPublished,
                     .pieces = {{PieceKind::kSpan, 900, 0, {}, other, 800, 700}},
                     .posix = {.changed = WallTime{-5},
                               .place = NamePlace{home, "name", true},
                               .links = {other},
                               .claims = 3,
                               .locks = {{other.file, 4, true, LockType::kShared, 5, 600, 7}},
                               .held = {{8, 9, other}},
                               .writer = 10}});
  check_kept(
      "lapsed",
      FileRow{.state = FileState::kPublished,
              .posix = {.lapsed_locks = {{other.file, 4, true, LockType::kShared, 5, 600, 7}},
                        .lock_changes = 8,
                        .claimed_path = "/path"}});
  check_kept("session", SessionRow{.evicted = true,
                                   .mount = MountRow{{1, "host", "/mnt", "/path"}, "user", {2}}});
  check_kept("link", FileRow{.state = FileState::kPublished,
                             .posix = {.type = FileType::kSymlink,
                                       .link = HardLink{other, 2, 3, 400, 5, "target"}}});
  check_kept("lingering",
             FileRow{.state = FileState::kDropped,
                     .awaits_readers = true,
                     .posix = {.type = FileType::kBlockDevice, .device = 259, .lingers = true}});
  golden.finish();
}

TEST_CASE("pieces that contradict their location are refused") {
  const auto is_refused = [](auto spoil) {
    FileLocation location =
        std::get<InodeFound>(mount_answer_examples()[0].second).location.value();
    spoil(location);
    const bool alone = !decode_answer(encode_answer(Answer(location)));
    CHECK_EQ(!decode_answer(encode_answer(Answer(InodeFound{.location = location}))), alone);
    return alone;
  };
  CHECK_FALSE(is_refused([](FileLocation&) {}));
  CHECK(is_refused([](FileLocation& all) { all.length = 49; }));
  CHECK(is_refused([](FileLocation& all) { all.blocks.clear(); }));
  CHECK(is_refused([](FileLocation& all) { --all.blocks[0].length; }));
  CHECK(is_refused([](FileLocation& all) { ++all.pieces[1].offset; }));
  CHECK(is_refused([](FileLocation& all) { all.pieces[1].content = "ab"; }));
  CHECK(is_refused([](FileLocation& all) { all.pieces[2].sealed->start = UINT64_MAX; }));
}

}  // namespace
}  // namespace dogfs::proto
