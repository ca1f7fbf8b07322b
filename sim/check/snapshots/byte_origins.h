#pragma once
// ByteOrigins: traces stored bytes back through all moves, by the chunk servers' own reports of
// their copies. Two rows with equal origins have equal contents, wherever those are stored. Pure;
// owned by the SnapshotWatch.

#include <cstdint>
#include <map>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "core/namespace/api/operations/rewriting.h"
#include "core/namespace/store/schema.h"

namespace dogfs::sim {

class ByteOrigins {
 public:
  void follow(const metadata::MoveBytes& move);
  bool was_moved(InodeId file) const { return files_.contains(file); }
  // The extents at the places where clients wrote them, with neighbours joined. Inline bytes count
  // as a block that is named by their fingerprint.
  std::vector<metadata::Extent> trace(metadata::FileHandle file, std::string_view content,
                                      const std::vector<metadata::Extent>& extents) const;

 private:
  void trace_into(metadata::Extent extent, std::vector<metadata::Extent>& out) const;

  std::map<BlockId, std::vector<metadata::MovedRange>> copies_;  // by the new block
  std::set<InodeId> files_;
};

}  // namespace dogfs::sim
