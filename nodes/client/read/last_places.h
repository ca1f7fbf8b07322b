#pragma once
// LastPlaces: where the bytes of names lay when the leader was last asked. Nothing here is
// believed: it only says which bytes are worth fetching while the leader is asked again
// (README.md). Holds a bounded number of blocks, and no keys. Owned by the Client; one thread.

#include <cstdint>
#include <list>
#include <map>
#include <string_view>
#include <vector>

#include "core/base/time.h"
#include "core/ec/stripe.h"
#include "core/namespace/api/queries.h"

namespace dogfs::nodes {

// A hash of whatever a reader calls a file. Two names with one hash cost a read in vain.
enum class PlacesName : uint64_t {};
PlacesName places_name(std::string_view path);
PlacesName places_name(std::string_view bucket, std::string_view key, std::string_view version);
PlacesName places_name(metadata::FileHandle file);

class LastPlaces {
 public:
  // The leader has answered so for the name.
  void remember(PlacesName name, const metadata::FileLocation& location, Instant now);
  void forget(PlacesName name);

  // Valid until the next change.
  struct Stretch {
    const metadata::LocatedBlock* extent;
    ec::ByteRange range;  // of the block
  };
  // Where the stored bytes for a short read lay a moment ago. Empty: no guess is worth its cost.
  std::vector<Stretch> find(PlacesName name, metadata::WantedBytes wanted, Instant now) const;
  // Extents and segments that are held.
  size_t size() const { return size_; }

 private:
  struct Extent {
    metadata::LocatedBlock located;
    Instant when;
  };
  struct File {
    metadata::FileHandle handle;
    uint64_t contents = 0;
    uint64_t plain_length = 0;
    bool keeps_changing = false;         // the last answer had other bytes than the one before
    std::map<uint64_t, Extent> extents;  // by stored offset
    std::map<uint64_t, metadata::LocatedSegment> segments;  // by plain offset
    std::list<PlacesName>::iterator place;

    size_t size() const { return extents.size() + segments.size(); }
    void learn(const metadata::FileLocation& location, Instant now);
    ec::ByteRange stored_range_of(ec::ByteRange plain) const;
  };

  std::map<PlacesName, File> files_;
  std::list<PlacesName> order_;  // the last remembered at the end
  size_t size_ = 0;
};

}  // namespace dogfs::nodes
