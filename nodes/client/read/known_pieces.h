#pragma once
// KnownPieces: the pieces of one version of a file that was written in place, as far as answers
// have named them. A part of FilePlaces. Pure, and of a bounded size.

#include <map>
#include <memory>
#include <vector>

#include "core/namespace/api/locations.h"

namespace dogfs::nodes {

struct KnownPiece : metadata::LocatedPiece {
  std::vector<metadata::LocatedBlock> stored;  // its blocks

  uint64_t end() const { return offset + length; }
};

class KnownPieces {
 public:
  using Piece = std::shared_ptr<const KnownPiece>;

  // Null if the piece with that byte is not known.
  Piece at(uint64_t offset) const;
  // Takes the pieces and the blocks out of the answer. They replace those that they overlap.
  void learn(metadata::FileLocation& location);

 private:
  std::map<uint64_t, Piece> pieces_;  // by offset; no two overlap
};

}  // namespace dogfs::nodes
