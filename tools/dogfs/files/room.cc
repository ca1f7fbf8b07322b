#include "tools/dogfs/files/room.h"

#include <algorithm>
#include <functional>
#include <numeric>

namespace dogfs::tool {
namespace {

// Shards of t bytes fit when the sum of min(free, t) is at least width * t. That is so when,
// however many of the largest servers take one shard each, the others have space for the rest.
// `free`: the largest first.
uint64_t room_at_width(const std::vector<uint64_t>& free, uint32_t width) {
  if (free.size() < width) return 0;
  uint64_t others = std::accumulate(free.begin(), free.end(), uint64_t{0});
  uint64_t room = others / width;
  for (uint32_t full = 1; full < width; ++full) {
    others -= free[full - 1];
    room = std::min(room, others / (width - full));
  }
  return room;
}

}  // namespace

uint64_t shard_room(std::vector<uint64_t> free, uint32_t width, uint32_t needed) {
  std::ranges::sort(free, std::greater());
  uint64_t all = 0;
  for (; width >= std::max(needed, 1U); --width) {
    const uint64_t room = room_at_width(free, width);
    for (uint64_t& server : free) server -= std::min(server, room);
    all += room;
  }
  return all;
}

}  // namespace dogfs::tool
