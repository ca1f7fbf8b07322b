#include "sim/check/storage/ledger_recount.h"

#include <algorithm>
#include <map>
#include <set>
#include <tuple>
#include <utility>
#include <vector>

#include "core/namespace/api/objects/labels.h"
#include "core/namespace/store/hidden_names.h"
#include "core/namespace/store/tables.h"
#include "core/namespace/store/trash_names.h"

namespace dogfs::sim {
namespace {

struct NamedLengths {
  uint64_t all = 0;
  uint64_t versions = 0;
};

// A mutant may have made a ring of directories.
NamedLengths lengths_below(const metadata::Tables& tables, InodeId top) {
  NamedLengths found;
  std::set<InodeId> seen{top};
  for (std::vector<InodeId> open{top}; !open.empty();) {
    const InodeId here = open.back();
    open.pop_back();
    for (auto at = tables.first_entry(here, ""); at;
         at = tables.first_entry(here, at->name + '\0')) {
      if (at->dentry.kind == metadata::EntryKind::kDirectory) {
        if (seen.insert(at->dentry.id).second) open.push_back(at->dentry.id);
      } else if (const auto file = tables.file(at->dentry.file())) {
        found.all += file->length();
        found.versions += metadata::is_version_name(at->name) ? file->length() : 0;
      }
    }
  }
  return found;
}

// The used ranges of one block: begin, end, and the raw bytes needed per 1000 data bytes.
using UsedRanges = std::set<std::tuple<uint64_t, uint64_t, uint64_t>>;

// Returns the bytes of the block that files refer to.
uint64_t recount_needed(const UsedRanges& ranges, LedgerRecount& recount) {
  uint64_t live = 0;
  for (uint64_t counted = 0; const auto& [begin, end, permille] : ranges) {
    if (end <= counted) continue;
    const uint64_t bytes = end - std::max(begin, std::exchange(counted, end));
    live += bytes;
    recount.needed_bytes += bytes * permille / 1000;
  }
  return live;
}

void recount_stored_block(const metadata::BlockRow& block, const UsedRanges& ranges,
                          LedgerRecount& recount) {
  const bool sealed = block.state == metadata::BlockState::kSealed;
  if (!sealed && !block.unsealed()) return;
  const uint64_t length = sealed ? block.length : block.append->claimed;
  const uint64_t k = block.policy.data_shards();
  recount.data_bytes += length;
  const uint64_t live = std::min(length, recount_needed(ranges, recount));
  // The workload of snapshots compares the leader's counts with its own.
  const uint64_t kept =
      ranges.empty() && block.snapshot_bytes() == 0 ? length : block.snapshot_bytes();
  if (sealed) {
    recount.snapshot_bytes += kept;
    recount.dead_bytes += length - std::min(length, live + kept);
  }
  for (const metadata::ShardRow& shard : block.shards)
    if (sealed ? shard.durable : static_cast<bool>(shard.node))
      recount.shard_bytes += length / k + (length % k == 0 ? 0 : 1);
}

}  // namespace

LedgerRecount recount_ledger(const metadata::Tables& tables) {
  LedgerRecount recount;
  const auto trash_name = tables.dentry(metadata::kRootDirectory, metadata::kTrashName);
  const NamedLengths trash = trash_name ? lengths_below(tables, trash_name->id) : NamedLengths();
  recount.trash_bytes = trash.all;
  recount.version_bytes = lengths_below(tables, metadata::kRootDirectory).versions - trash.versions;
  std::map<BlockId, UsedRanges> used;
  std::map<BlockId, metadata::BlockRow> blocks;
  for (auto at = tables.local().tree().seek(""); at.valid(); at.next()) {
    const metadata::Tag tag = metadata::key::tag_of(at.key());
    if (tag == metadata::Tag::kBlock) {
      blocks[BlockId(metadata::key::id_of(at.key()))] =
          *metadata::decode<metadata::BlockRow>(at.value());
    } else if (tag == metadata::Tag::kFile) {
      const auto file = *metadata::decode<metadata::FileRow>(at.value());
      const bool is_removed = file.state == metadata::FileState::kDropped;
      const uint64_t permille =
          is_removed ? 0 : 1000 * file.policy.width() / file.policy.data_shards();
      for (const metadata::Extent& extent : file.extents)
        used[extent.block].emplace(extent.block_offset, extent.block_offset + extent.length,
                                   permille);
    } else if (tag == metadata::Tag::kDirectory) {
      const auto row = *metadata::decode<metadata::DirectoryRow>(at.value());
      if (row.parent && metadata::has_label(row.attributes.labels, metadata::kKeyLabel))
        recount.part_bytes += lengths_below(tables, InodeId(metadata::key::id_of(at.key()))).all;
    }
  }
  for (const auto& [id, block] : blocks) recount_stored_block(block, used[id], recount);
  return recount;
}

std::string find_miscount(const LedgerRecount& recount, const metadata::SpaceCounts& told) {
  for (const auto& [name, counted, said] :
       {std::tuple("noncurrent versions", recount.version_bytes, told.version_bytes),
        {"the trash", recount.trash_bytes, told.trash_bytes},
        {"multipart uploads", recount.part_bytes, told.part_bytes},
        {"snapshots", recount.snapshot_bytes, told.snapshot_bytes},
        {"dead ranges", recount.dead_bytes, std::max(told.dead_bytes, recount.dead_bytes)},
        {"blocks", recount.data_bytes, told.data_bytes},
        {"shards", recount.shard_bytes, told.shard_bytes}})
    if (counted != said)
      return fmt::format("the ledger has {} bytes of {}, and a recount {}", said, name, counted);
  return {};
}

}  // namespace dogfs::sim
