#include "nodes/client/read/known_pieces.h"

namespace dogfs::nodes {
namespace {

constexpr size_t kKnownPiecesMax = 4 * limits::kBlocksPerLocation;

}  // namespace

KnownPieces::Piece KnownPieces::at(uint64_t offset) const {
  const auto behind = pieces_.upper_bound(offset);
  if (behind == pieces_.begin()) return nullptr;
  const Piece& piece = std::prev(behind)->second;
  return offset < piece->end() ? piece : nullptr;
}

void KnownPieces::learn(metadata::FileLocation& location) {
  if (location.pieces.empty()) return;
  if (pieces_.size() >= kKnownPiecesMax) pieces_.clear();
  const uint64_t begin = location.pieces.front().offset;
  const Piece first = at(begin);
  pieces_.erase(
      pieces_.lower_bound(first ? first->offset : begin),
      pieces_.upper_bound(location.pieces.back().offset + location.pieces.back().length - 1));
  auto block = std::make_move_iterator(location.blocks.begin());
  for (metadata::LocatedPiece& located : location.pieces) {
    const auto from = std::exchange(block, block + located.blocks);
    auto piece = std::make_shared<const KnownPiece>(KnownPiece{std::move(located), {from, block}});
    pieces_.emplace(piece->offset, piece);
  }
  location.pieces.clear();
  location.blocks.clear();
}

}  // namespace dogfs::nodes
