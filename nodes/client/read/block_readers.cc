#include "nodes/client/read/block_readers.h"

#include <algorithm>

namespace dogfs::nodes {
namespace {

constexpr size_t kReadersKeptMax = 512;
// Readers expire after this time, so that a failed shard is tried again.
constexpr Duration kReaderKeptFor = 5s;

}  // namespace

bool BlockReaders::has_latest_addresses(const metadata::LocatedBlock& used,
                                        const KnownExtent& extent) const {
  return std::ranges::all_of(extent.shards, [&](const metadata::LocatedShard& shard) {
    const std::string_view latest = addresses_.of(shard.node, shard.address, extent.when);
    return std::ranges::any_of(used.shards, [&](const metadata::LocatedShard& other) {
      return other.node == shard.node && other.address == latest;
    });
  });
}

Result<std::shared_ptr<BlockReader>> BlockReaders::of(const KnownExtent& extent) {
  if (has_latest_addresses(extent, extent)) return find_or_make(extent);
  metadata::LocatedBlock moved = extent;
  for (metadata::LocatedShard& shard : moved.shards)
    shard.address = addresses_.of(shard.node, shard.address, extent.when);
  return find_or_make(moved);
}

Result<std::shared_ptr<BlockReader>> BlockReaders::find_or_make(
    const metadata::LocatedBlock& block) {
  const Name name(block.block, block.generation);
  const Instant now = parts_.env.now();
  if (const auto found = known_.find(name); found != known_.end()) {
    const Known& known = found->second;
    const metadata::LocatedBlock& had = known.reader->block();
    if (now - known.made < kReaderKeptFor && had.block_length == block.block_length &&
        had.shards == block.shards) {
      order_.splice(order_.end(), order_, known.place);
      return known.reader;
    }
    order_.erase(known.place);
    known_.erase(found);
  }
  TRY(reader, BlockReader::create(parts_, block, block.cell_bytes));
  if (known_.size() == kReadersKeptMax) {
    known_.erase(order_.front());
    order_.pop_front();
  }
  known_.emplace(name, Known{reader, now, order_.insert(order_.end(), name)});
  return reader;
}

}  // namespace dogfs::nodes
