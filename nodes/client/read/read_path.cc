#include "nodes/client/read/read_path.h"

#include <algorithm>

namespace dogfs::nodes {

uint64_t ReadPath::readahead_bytes() {
  constexpr uint64_t kWideningMax = 8;
  const uint64_t least = options.read_ahead;
  return std::max(least, std::min(shards.window().stream_bytes(), kWideningMax * least));
}

void ReadPath::prefetch_likely_range(PlacesName name, metadata::WantedBytes wanted,
                                     uint64_t trace) {
  if (background == nullptr) return;
  for (const auto& [extent, range] : last_places.find(name, wanted, env.now())) {
    auto reader = readers.of(*extent);
    if (!reader) return;
    const CellCache::Key key{extent->block, extent->generation, range.offset};
    if (auto task = cache.prefetch_likely_range({key, *std::move(reader), range, trace}))
      in_background(*std::move(task));
  }
}

}  // namespace dogfs::nodes
