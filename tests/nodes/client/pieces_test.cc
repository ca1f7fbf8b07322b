// Reads of files that have several pieces, and the decryption of a piece.
#include "core/namespace/store/schema.h"
#include "nodes/client/put/put_parts.h"
#include "nodes/client/read/frame_decrypter.h"

#include "tests/nodes/local_cluster.h"

#include "tests/doctest.h"

namespace dogfs::nodes::testing {
namespace {

Task<> punch_hole_in(Client& client, std::string path, metadata::FileRange hole) {
  Session& session = client.put_parts().session;
  REQUIRE((co_await session.execute(metadata::EnableMounts{})).has_value());
  const auto found =
      co_await session.query_for<metadata::FileLocation>(metadata::LocateQuery{.path = path});
  REQUIRE(found.has_value());
  const auto done = co_await session.execute_for<metadata::InodeChanged>(
      metadata::WriteInode{.inode = {found->value.file, metadata::kRootDirectory, {.path = path}},
                           .bytes = {{.hole = hole}}});
  REQUIRE((done && done->value.obstacle == metadata::Obstacle::kNone));
}

}  // namespace

TEST_CASE("the blocks of a file that was written in place are checked by their digests") {
  for (const bool wrong : {false, true}) {
    LocalCluster cluster({});
    cluster.metadata.falsify = [&](metadata::Operation& operation) {
      if (auto* commit = std::get_if<metadata::CommitBlocks>(&operation); commit && wrong)
        commit->blocks.front().digest = Sha256::of("other bytes");
    };
    std::string bytes = pattern(3 * limits::kMiB, 1);
    REQUIRE(cluster.run([&](Env&, Client& client) -> Task<> {
      const metadata::Layout layout{.content_mode = metadata::ContentMode::kSha256};
      REQUIRE((co_await client.set_layout("/", layout, false)).has_value());
      MemorySource source(bytes);
      REQUIRE((co_await client.put("/f", source, {})).has_value());
      co_await punch_hole_in(client, "/f", {100, 50});
      MemorySink sink;
      const auto got = co_await client.get("/f", sink, {});
      CHECK_EQ(!got && got.error().is(Code::kCorrupt), wrong);
      CHECK_EQ(sink.bytes == bytes.replace(100, 50, 50, '\0'), !wrong);
    }));
  }
}

TEST_CASE("any slice of a segment is decrypted, however its stored bytes are cut") {
  Random random(1);
  const crypto::Key key{};
  const auto near_frame = [&](uint64_t low, uint64_t high) {
    const uint64_t behind = random.below(5) * metadata::kPlainFrameBytes + random.below(3);
    return std::clamp(behind, low + 1, high + 1) - 1;
  };
  for (int round = 0; round < 300; ++round) {
    const std::string plain = pattern(near_frame(1, limits::kMiB), round);
    const std::vector<Buffer> whole{Buffer::copy(plain)};
    const Buffer segment = encryption::seal_frames(key, {.ends = true}, whole,
                                                   std::string(metadata::kSegmentHeaderBytes, 'h'));
    const metadata::SegmentSlice slice{.start = near_frame(0, plain.size() - 1),
                                       .written = plain.size()};
    const uint64_t length = near_frame(slice.start + 1, plain.size()) - slice.start;
    FrameDecrypter decrypter(key, slice, length);
    std::string got;
    for (Buffer rest = segment.slice(slice.stored_begin(), slice.stored_bytes(length));
         !rest.empty();) {
      const size_t size =
          std::min<size_t>(rest.size(), random.between(1, random.chance(1, 2) ? 60 : 70'000));
      const auto bytes = decrypter.add(rest.slice(0, size));
      REQUIRE(bytes.has_value());
      got += bytes->text();
      rest = rest.suffix(size);
    }
    CHECK((got == plain.substr(slice.start, length)));
  }
}

}  // namespace dogfs::nodes::testing
