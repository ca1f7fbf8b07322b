#pragma once
// RecentLocations: the block locations that the leader last gave for each name. They are only hints
// for prefetching while the leader is asked again (README.md). Holds a bounded number of blocks,
// and no keys. Owned by the Client; one thread.

#include <cstdint>
#include <list>
#include <map>
#include <string_view>
#include <vector>

#include "core/base/time.h"
#include "core/ec/stripe.h"
#include "core/namespace/api/queries.h"
#include "nodes/client/read/file_piece.h"

namespace dogfs::nodes {

// A hash of a file's path, object name or handle. A collision costs only a wasted prefetch.
enum class PlacesName : uint64_t {};
PlacesName location_cache_key(std::string_view path);
PlacesName location_cache_key(std::string_view bucket, std::string_view key,
                              std::string_view version);
PlacesName location_cache_key(metadata::FileHandle file);

class RecentLocations {
 public:
  // Records the location that the leader returned for `name`.
  void remember(PlacesName name, const metadata::FileLocation& location, Instant now);
  void forget(PlacesName name);

  // A range of a remembered extent. Valid until the next remember() or forget().
  struct KnownRange {
    const KnownExtent* extent;
    ec::ByteRange range;  // offsets within the block
  };
  // Returns the recent locations for a short read; empty if prefetching is not worth its cost.
  std::vector<KnownRange> find(PlacesName name, metadata::WantedBytes wanted, Instant now) const;
  // The number of extents and segments that are remembered.
  size_t size() const { return size_; }

 private:
  struct File {
    metadata::FileHandle handle;
    uint64_t contents = 0;
    uint64_t plain_length = 0;
    bool keeps_changing = false;              // the content changed between the last two lookups
    std::map<uint64_t, KnownExtent> extents;  // by stored offset
    std::map<uint64_t, metadata::LocatedSegment> segments;  // by plain offset
    std::list<PlacesName>::iterator place;

    size_t size() const { return extents.size() + segments.size(); }
    void learn(const metadata::FileLocation& location, Instant now);
    ec::ByteRange stored_range_of(ec::ByteRange plain) const;
  };

  std::map<PlacesName, File> files_;
  std::list<PlacesName> order_;  // eviction order, newest last
  size_t size_ = 0;
};

}  // namespace dogfs::nodes
