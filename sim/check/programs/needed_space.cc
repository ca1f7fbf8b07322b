#include "sim/check/programs/needed_space.h"

#include <algorithm>
#include <set>
#include <vector>

#include <fmt/format.h>

namespace dogfs::sim {
namespace {

struct BlockReading {
  metadata::SnapshotNumber snapshot;
  const std::string* path;
  const metadata::LocatedBlock* range;
};

std::map<BlockId, std::vector<BlockReading>> readings_by_block(const NeededSpace& space) {
  std::map<BlockId, std::vector<BlockReading>> blocks;
  for (const auto& [snapshot, tree] : space.trees)
    for (const auto& [path, entry] : tree.entries)
      for (const metadata::LocatedBlock& range : entry.stored.blocks)
        blocks[range.block].push_back({snapshot, &path, &range});
  return blocks;
}

// Whether a reader of a block is a reason for the block to have this storage policy.
bool is_demanded(const ProgramTree& tree, const std::vector<BlockReading>& readings,
                 const placement::Policy& stored) {
  return std::ranges::any_of(readings, [&](const BlockReading& reading) {
    return reading.snapshot != 0 || stored == tree.inherited_policy(*reading.path) ||
           (readings.size() > 1 && tree.find(*reading.path)->stored.in_pieces);
  });
}

}  // namespace

std::string NeededSpace::find_waste(uint64_t block_bytes,
                                    std::map<metadata::SnapshotNumber, uint64_t> listed) const {
  constexpr uint64_t kNobody = UINT64_MAX, kSeveral = 0;
  uint64_t reachable = 0;
  std::map<metadata::SnapshotNumber, uint64_t> exclusive;
  for (const auto& [block, readings] : readings_by_block(*this)) {
    std::vector<uint64_t> readers(readings.front().range->block_length, kNobody);
    uint64_t live = 0;  // as the manual says, overlapping ranges of files count for each file
    for (const auto& [snapshot, path, range] : readings)
      for (uint64_t at = range->block_offset; at < range->block_offset + range->length; ++at) {
        live += snapshot == 0 || readers.at(at) == kNobody ? 1 : 0;
        readers[at] = readers.at(at) == kNobody || readers[at] == snapshot ? snapshot : kSeveral;
      }
    if (live * 100 < readers.size() * 74)
      return fmt::format("block {} of {} keeps {} bytes for {} live bytes", block,
                         *readings.front().path, readers.size(), live);
    reachable += readers.size();
    for (const auto& [snapshot, tree] : trees)
      exclusive[snapshot] += static_cast<uint64_t>(std::ranges::count(readers, snapshot));
  }
  if (block_bytes > reachable)
    return fmt::format("blocks of {} bytes stay, and nobody can read them",
                       block_bytes - reachable);
  for (const auto& [snapshot, tree] : trees)
    if (snapshot != 0 && listed[snapshot] != exclusive[snapshot])
      return fmt::format("snapshot {} is listed with {} bytes, and alone has {}", snapshot,
                         listed[snapshot], exclusive[snapshot]);
  return "";
}

std::string NeededSpace::find_unconverted(const NeededSpace& before) const {
  const ProgramTree& tree = trees.at(0);
  const auto earlier = readings_by_block(before);
  for (const auto& [block, readings] : readings_by_block(*this)) {
    const placement::Policy stored = readings.front().range->policy;
    for (const auto& [snapshot, path, range] : readings)
      if (const auto wanted = tree.inherited_policy(*path);
          snapshot == 0 && stored.is_weaker_than(wanted))
        return fmt::format("{} is still {}, not {}", *path, stored.text(), wanted.text());
    // A move keeps the storage policy, also if it parts a file from the sharer that demanded it.
    const std::string& path = *readings.front().path;
    const auto is_demanded_source = [&](const auto& source) {
      const auto is_of_file = [&](const BlockReading& reading) { return *reading.path == path; };
      return !earlier.contains(block) && std::ranges::any_of(source.second, is_of_file) &&
             is_demanded(tree, source.second, stored);
    };
    if (!is_demanded(tree, readings, stored) && std::ranges::none_of(earlier, is_demanded_source))
      return fmt::format("block {} of {} is still {}", block, path, stored.text());
  }
  return "";
}

}  // namespace dogfs::sim
