// What a chunk server of a secure cluster learns of a file.
#include "nodes/metadata/security/rights/chunk_server_view.h"

#include <variant>

#include "core/proto/namespace_codec.h"

#include "tests/doctest.h"

namespace dogfs::nodes::rights {
namespace {

TEST_CASE("a chunk server gets a file's open end, and only the number of other blocks' copies") {
  metadata::LocatedBlock sealed;
  sealed.file_offset = 4;
  sealed.length = 100;
  sealed.block_offset = 7;
  sealed.block = BlockId(11);
  sealed.block_length = 200;
  sealed.policy = *placement::Policy::parse("rep-2");
  sealed.shards = {{.index = 1, .node = NodeId(5), .address = "10.0.0.5:7001", .checksum = 99}};
  sealed.log = true;
  sealed.cell_bytes = 4096;
  metadata::LocatedBlock open = sealed;
  open.file_offset = 104;
  open.length = open.block_offset = open.block_length = 0;
  open.block = BlockId(12);
  open.state = metadata::LocatedState::kAppending;
  const metadata::FileLocation whole{
      .length = 104, .cell_bytes = 4096, .blocks = {sealed, open}, .content = "head"};

  const auto sent =
      proto::decode_answer(proto::encode_answer(metadata::Answer(as_chunk_servers_see(whole))));
  REQUIRE((sent.has_value() && sent->has_value()));
  const auto& seen = std::get<metadata::FileLocation>(**sent);
  CHECK(seen.content.empty());
  REQUIRE_EQ(seen.blocks.size(), 2u);
  CHECK((seen.blocks[1] == open));
  const metadata::LocatedBlock& outline = seen.blocks[0];
  CHECK_EQ(outline.file_offset, 4u);
  CHECK_EQ(outline.length, 100u);
  CHECK(outline.log);
  CHECK_EQ(outline.policy.width(), 2u);
  CHECK((outline.block == BlockId()));
  REQUIRE_EQ(outline.shards.size(), 1u);
  CHECK((outline.shards[0] == metadata::LocatedShard{.index = 1}));
}

}  // namespace
}  // namespace dogfs::nodes::rights
