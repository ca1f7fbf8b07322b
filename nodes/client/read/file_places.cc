#include "nodes/client/read/file_places.h"

#include <algorithm>
#include <utility>

#include "core/namespace/api/path.h"
#include "nodes/client/read/append_tail.h"
#include "nodes/transport/metadata_calls.h"

namespace dogfs::nodes {
namespace {

constexpr Duration kPinAfter = 1s;
constexpr size_t kKnownExtentsMax = 16 * limits::kBlocksPerLocation;
constexpr size_t kKnownPiecesMax = 4 * limits::kBlocksPerLocation;  // for files written in place

bool has_byte(const metadata::LocatedBlock& extent, uint64_t offset) {
  return offset >= extent.file_offset && offset - extent.file_offset < extent.length;
}

// Whether the shards of both blocks are on the same servers, ignoring the servers' states.
bool same_locations(const metadata::LocatedBlock& a, const metadata::LocatedBlock& b) {
  const auto same = [](const metadata::LocatedShard& x, const metadata::LocatedShard& y) {
    return x.index == y.index && x.node == y.node && x.address == y.address &&
           x.capability == y.capability;
  };
  return a.block == b.block && a.generation == b.generation &&
         std::ranges::equal(a.shards, b.shards, same);
}

// Whether the new capabilities cover the old range. They cover only bytes that the file has now.
bool still_covers(const metadata::LocatedBlock& now, const metadata::LocatedBlock& before) {
  const auto is_open = [](const metadata::LocatedShard& shard) { return shard.capability.empty(); };
  return std::ranges::all_of(now.shards, is_open) ||
         ec::ByteRange{now.block_offset, now.length}.contains({before.block_offset, before.length});
}

Error changed_meanwhile(std::string_view how) {
  return {Code::kUnavailable, fmt::format("the file was {} while it was read; read it again", how),
          ErrorReason::kChangedMeanwhile};
}

}  // namespace

bool is_changed_meanwhile(const Error& error) { return error.is(ErrorReason::kChangedMeanwhile); }

// The opened version includes all appends so far. For a file of many blocks, the first answer does
// not reach the last block.
Task<Result<std::shared_ptr<FilePlaces>>> FilePlaces::open(ReadPath& path, Session& session,
                                                           metadata::LocateQuery query,
                                                           std::optional<PlacesName> guessed_as,
                                                           TailWait wait) {
  const uint64_t end = query.offset + std::min(query.length, UINT64_MAX - query.offset);
  const Duration limit = path.options.operation_limit;
  const std::string name = query.path;
  query.reading = metadata::Reading::kPlain;
  auto first = co_await locate_reachable(path.calls, session, std::move(query), limit, wait);
  if (!first && guessed_as) path.last_places.forget(*guessed_as);
  if (!first) co_return fail(std::move(first).error());
  metadata::FileLocation& location = first->location;
  if (guessed_as) path.last_places.remember(*guessed_as, location, path.env.now());
  // By its handle, as through S3, a symbolic link reads as its target.
  if (location.type != metadata::FileType::kRegular && !name.empty())
    co_return fail(Code::kPrecondition, "{} is a {}{}, not a file", metadata::shown(name),
                   file_type_name(location.type),
                   location.content.empty() ? "" : " to " + metadata::shown(location.content));
  if (location.more && end > location.length && !location.plain_length && !location.in_pieces) {
    const metadata::LocateQuery behind{.path = {},
                                       .file = location.file,
                                       .offset = location.length,
                                       .length = 1,
                                       .opening = location.opening,
                                       .contents = location.contents};
    CO_TRY(rest, co_await locate_reachable(path.calls, session, behind, limit, wait));
    first->unknown_end = std::move(rest.unknown_end);
    if (const auto& blocks = rest.location.blocks;
        !blocks.empty() && !rest.location.in_pieces && blocks.back().file_offset >= location.length)
      location.length = blocks.back().file_offset + blocks.back().length;
  }
  auto places = std::make_shared<FilePlaces>(path, session, std::move(location), end);
  places->position_ = first->position;
  places->unknown_end_ = std::move(first->unknown_end);
  co_return places;
}

FilePlaces::FilePlaces(ReadPath& path, const Session& session, metadata::FileLocation location,
                       uint64_t end)
    : path_(path),
      session_(session, {}),
      file_(location.file),
      opening_(std::move(location.opening)),
      contents_(location.contents),
      history_(session.calls().world()->history()),
      head_(Buffer::take(std::move(location.content))),
      incomplete_(location.more),
      in_pieces_(location.in_pieces),
      length_(location.length),
      plain_length_(location.plain_length.value_or(length_)),
      end_(location.plain_length ? length_ : std::min(end, length_)),
      asked_(path.env.now()),
      pin_due_(location.lingers ? asked_ + kPinAfter : Instant::min()) {
  if (location.plain_length || !location.segments.empty()) encryption_.emplace();
  if (!location.segments.empty()) encryption_->key = location.segments.front().segment.key;
  store_pieces(location);
  if (in_pieces_) return;
  if (!encryption_) learn(FilePiece{.plain = {0, length_}, .head = head_});
  learn(std::move(location.blocks), 0);
}

void FilePlaces::store_pieces(metadata::FileLocation& location) {
  if (!in_pieces_) {
    for (auto& [segment, offset, stored_offset, data_key] : location.segments)
      learn(FilePiece{.plain = {offset, segment.length},
                      .sealed = metadata::SegmentSlice{std::move(segment.key), 0, segment.written},
                      .data_key = std::move(data_key),
                      .stored_offset = stored_offset,
                      .head = head_});
    return;
  }
  if (pieces_.size() >= kKnownPiecesMax) pieces_.clear();
  auto block = location.blocks.begin();
  for (metadata::LocatedPiece& located : location.pieces) {
    FilePiece piece{.plain = {located.offset, located.length},
                    .sealed = std::move(located.sealed),
                    .data_key = std::move(located.data_key),
                    .is_hole = located.is_hole(),
                    .head = Buffer::take(std::move(located.content))};
    uint64_t stored = piece.head.size();
    for (; piece.extents.size() < located.blocks && block != location.blocks.end(); ++block) {
      block->file_offset = std::exchange(stored, stored + block->length);
      piece.extents.push_back(
          std::make_shared<const KnownExtent>(std::move(*block), path_.env.now()));
    }
    learn(std::move(piece));
  }
}

// The new piece replaces the pieces that it overlaps. An invalid piece is ignored.
void FilePlaces::learn(FilePiece piece) {
  const ec::ByteRange range = piece.plain;
  if (range.end() <= range.offset ||
      (piece.sealed && piece.sealed->start + range.length > piece.sealed->written))
    return;
  const Piece first = known_piece(range.offset);
  pieces_.erase(pieces_.lower_bound(first ? first->plain.offset : range.offset),
                pieces_.lower_bound(range.end()));
  pieces_.emplace(range.offset, std::make_shared<const FilePiece>(std::move(piece)));
}

FilePlaces::Piece FilePlaces::known_piece(uint64_t offset) const {
  const auto behind = pieces_.upper_bound(offset);
  if (behind == pieces_.begin()) return nullptr;
  const Piece& piece = std::prev(behind)->second;
  return offset < piece->plain.end() ? piece : nullptr;
}

FilePlaces::Extent FilePlaces::known_extent(const FilePiece& piece, uint64_t stored_offset) const {
  for (const Extent& extent : piece.extents)
    if (has_byte(*extent, stored_offset)) return extent;
  return known(stored_offset);
}

FilePlaces::Extent FilePlaces::known(uint64_t offset) const {
  const auto behind = extents_.upper_bound(offset);
  if (behind == extents_.begin()) return nullptr;
  const Extent& extent = std::prev(behind)->second;
  return has_byte(*extent, offset) ? extent : nullptr;
}

// Always asks up to the same end, because in old clusters the content id depends on the range.
Task<Result<metadata::FileLocation>> FilePlaces::ask(uint64_t offset) {
  return ask({.file = file_, .offset = offset, .length = end_ - offset});
}

Task<Result<metadata::FileLocation>> FilePlaces::ask(metadata::LocateQuery query) {
  asked_ = path_.env.now();
  query.opening = opening_;
  query.contents = contents_;
  auto located = co_await locate_reachable(path_.calls, session_, std::move(query),
                                           path_.options.operation_limit, TailWait::kOnlyIfFirst);
  // In another history, the same content id may name other bytes.
  if (located && history_ != session_.calls().world()->history())
    co_return fail(changed_meanwhile("recovered or imported"));
  if (located && located->unknown_end) co_return fail(*located->unknown_end);
  if (located && located->location.in_pieces != in_pieces_)
    co_return fail(changed_meanwhile("changed"));
  if (located) co_return std::move(located->location);
  if (!located.error().is(Code::kNotFound)) co_return fail(std::move(located).error());
  gone_ = true;
  co_return fail(changed_meanwhile("removed or replaced"));
}

// Checks the leader's answer against this version: the file may have been truncated and regrown.
Task<Result<void>> FilePlaces::find_extent(uint64_t stored_offset) {
  if (in_pieces_) co_return fail(Code::kCorrupt, "a piece of the file has too few blocks");
  CO_TRY(location, co_await ask(stored_offset));
  if ((contents_ != 0 && location.contents != contents_) || stored_offset >= location.length ||
      stored_offset < location.content.size())
    co_return fail(changed_meanwhile("changed"));
  learn(std::move(location.blocks), stored_offset);
  if (known(stored_offset)) co_return Result<void>();
  co_return fail(Code::kCorrupt, "the file has no block at offset {}", stored_offset);
}

// For a file that was written in place, locates at least a readahead window, to save later lookups.
Task<Result<void>> FilePlaces::find_piece(ec::ByteRange range) {
  metadata::LocateQuery query{
      .file = file_, .offset = range.offset, .reading = metadata::Reading::kPlain};
  if (in_pieces_) query.length = std::max<uint64_t>(range.length, path_.readahead_bytes());
  CO_TRY(location, co_await ask(std::move(query)));
  if (location.contents != contents_) co_return fail(changed_meanwhile("changed"));
  store_pieces(location);
  if (known_piece(range.offset)) co_return Result<void>();
  co_return fail(Code::kCorrupt, "the file has no piece at offset {}", range.offset);
}

Task<Result<bool>> FilePlaces::relocate(FailedPosition failed) {
  return in_pieces_ ? relocate_piece(std::move(failed.piece), failed.offset)
                    : relocate_extent(std::move(failed.extent), failed.stored_offset);
}

// Locates a failed piece again. A merge may have rewritten its bytes as other pieces, with new
// keys.
Task<Result<bool>> FilePlaces::relocate_piece(Piece failed, uint64_t offset) {
  const auto has_moved = [&] {
    const auto same = [](const Extent& a, const Extent& b) { return same_locations(*a, *b); };
    const Piece now = known_piece(offset);
    return now && !std::ranges::equal(now->extents, failed->extents, same);
  };
  if (has_moved()) co_return true;
  ++path_.counts.relocations;
  CO_TRY_VOID(co_await find_piece({offset, 1}));
  co_return has_moved();
}

// Locates a failed extent again. Blocks are immutable, so the same block is valid even if the file
// has changed. Another block, as after compaction, is valid only if the file's content is the same.
Task<Result<bool>> FilePlaces::relocate_extent(Extent failed, uint64_t offset) {
  if (auto newer = known(offset); newer && !same_locations(*newer, *failed)) co_return true;
  ++path_.counts.relocations;
  auto location = co_await ask(offset);
  if (!location && (gone_ || location.error().is(Code::kDenied)))
    co_return fail(std::move(location).error());
  // Without an answer from the leader, missing shards may just have moved, so report no loss.
  if (!location)
    co_return fail(Code::kUnavailable, location.error(),
                   "block {} cannot be read where it was last, and {}", failed->block,
                   location.error().message);
  std::vector<metadata::LocatedBlock>& blocks = location->blocks;
  // A concatenation has made these bytes inline.
  if (contents_ != 0 && location->contents == contents_ && offset < location->content.size()) {
    head_ = Buffer::take(std::move(location->content));
    for (auto& [begin, piece] : pieces_) {
      FilePiece with_head = *piece;
      with_head.head = head_;
      piece = std::make_shared<const FilePiece>(std::move(with_head));
    }
    co_return true;
  }
  if (blocks.empty()) co_return fail(changed_meanwhile("changed"));
  if (contents_ == 0 || location->contents != contents_) {
    const auto same = std::ranges::find(blocks, failed->block, &metadata::LocatedBlock::block);
    if (same == blocks.end() || !still_covers(*same, *failed))
      co_return fail(changed_meanwhile("changed"));
    metadata::LocatedBlock block = std::move(*same);
    block.file_offset = failed->file_offset;
    block.length = failed->length;
    block.block_offset = failed->block_offset;
    if (block.log) block.block_length = std::max(block.block_length, failed->block_length);
    blocks = {std::move(block)};
  }
  learn(std::move(blocks), offset);
  auto now = known(offset);
  co_return now && !same_locations(*now, *failed);
}

// The leader locates only the stalled block of a file that has changed, and none of a version that
// was replaced. The cluster map says where the servers of all blocks are.
Task<> FilePlaces::find_new_addresses(FailedPosition stalled) {
  const BlockId block = stalled.extent->block;
  bool is_untracked = gone_;
  if (!gone_) {
    const auto moved = co_await relocate(std::move(stalled));
    is_untracked = !moved && is_changed_meanwhile(moved.error());
  }
  if (co_await session_.calls().chunk_servers().renew() && is_untracked) untracked_ = block;
}

bool FilePlaces::last_block_is_open() const {
  if (in_pieces_) return false;
  const Extent last = known(length_ - 1);
  return !last || last->state != metadata::LocatedState::kSealed;
}

bool FilePlaces::may_have_moved(const KnownExtent& extent) const {
  return path_.env.now() - extent.when >= kRefreshEvery;
}

bool FilePlaces::take_refresh_turn(Duration every) {
  const Instant now = path_.env.now();
  if (now - asked_ < every) return false;
  asked_ = now;
  return true;
}

void FilePlaces::evict_distant_locations(uint64_t offset) {
  constexpr size_t kKeptExtents = 32;
  while (extents_.size() > kKeptExtents) {
    const bool passed = std::next(extents_.begin(), 2)->first <= offset;
    extents_.erase(passed ? extents_.begin() : std::prev(extents_.end()));
  }
}

// If too many extents are known, evicts those furthest from the offset `near`.
void FilePlaces::learn(std::vector<metadata::LocatedBlock> blocks, uint64_t near) {
  const Instant now = path_.env.now();
  for (metadata::LocatedBlock& block : blocks) {
    const uint64_t begin = block.file_offset;
    if (block.length == 0) continue;
    auto first = extents_.lower_bound(begin);
    if (first != extents_.begin() && has_byte(*std::prev(first)->second, begin)) --first;
    extents_.erase(first, extents_.lower_bound(begin + block.length));
    extents_.emplace(begin,
                     std::make_shared<const KnownExtent>(KnownExtent{std::move(block), now}));
  }
  while (extents_.size() > kKnownExtentsMax) {
    const auto last = std::prev(extents_.end());
    const uint64_t before = near - std::min(near, extents_.begin()->first);
    extents_.erase(before > last->first - std::min(near, last->first) ? extents_.begin() : last);
  }
}

}  // namespace dogfs::nodes
