#include "nodes/metadata/security/rights/chunk_server_view.h"

#include <utility>

namespace dogfs::nodes::rights {

metadata::FileLocation as_chunk_servers_see(metadata::FileLocation whole) {
  for (metadata::LocatedBlock& block : whole.blocks) {
    if (block.open_end()) continue;
    metadata::LocatedBlock outline;
    outline.file_offset = block.file_offset;
    outline.length = outline.block_length = block.length;
    outline.policy = block.policy;
    outline.log = block.log;
    for (const metadata::LocatedShard& shard : block.shards)
      outline.shards.emplace_back().index = shard.index;
    block = std::move(outline);
  }
  return {.file = whole.file,
          .length = whole.length,
          .cell_bytes = whole.cell_bytes,
          .blocks = std::move(whole.blocks)};
}

}  // namespace dogfs::nodes::rights
