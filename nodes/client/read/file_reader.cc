#include "nodes/client/read/file_reader.h"

#include <algorithm>
#include <deque>

#include "core/base/mutation.h"
#include "core/env/nursery.h"
#include "nodes/client/lease/file_pin.h"
#include "nodes/transport/open_commands.h"

namespace dogfs::nodes {
namespace {

constexpr uint64_t kPieceBytes = 2 * limits::kMiB;
static_assert(kPieceBytes <= limits::kShardReadBytesMax, "a replica is read in such pieces");
constexpr int kRelocationsMax = 2;
constexpr int kNewCapabilitiesMax = 8;
constexpr Duration kVerdictsTake = 500ms;
constexpr Duration kDisownLimit = 5s;

// The first piece of the file's bytes from `offset` to `end`. It ends with the extent, with the
// range if that is short, or else at a boundary of stripes.
ec::ByteRange first_piece(const metadata::LocatedBlock& extent, uint64_t offset, uint64_t end) {
  const uint64_t rest = std::min(end, extent.file_offset + extent.length) - offset;
  if (rest <= kPieceBytes) return {offset, rest};
  const uint64_t stripe =
      std::max<uint64_t>(1, uint64_t{extent.policy.data_shards()} * extent.cell_bytes);
  const uint64_t piece = std::max<uint64_t>(1, kPieceBytes / stripe) * stripe;
  const uint64_t begin = extent.block_offset + (offset - extent.file_offset);
  return {offset, std::min(rest, piece - begin % piece)};
}

// So that nobody is given for their own bytes what was read as others. Whether that is heard or
// not, the read has failed.
Task<> disown(MetadataCalls& calls, metadata::DisownBlock block) {
  (void)co_await execute_openly(calls, block, kDisownLimit);
}

// A file that stays open learns of repairs, and of servers that are back.
Task<> refresh(std::shared_ptr<FilePlaces> places, FilePlaces::Extent extent, uint64_t offset) {
  (void)co_await places->relocate(std::move(extent), offset);
}

}  // namespace

FileReader::FileReader(ReadPath& path, std::shared_ptr<FilePlaces> places, ByteSink& sink,
                       const GetOptions& options, ReadSeries* series)
    : path_(path),
      places_(std::move(places)),
      sink_(sink),
      options_(options),
      next_offset_(std::min(options.offset, places_->length())),
      end_(next_offset_ + std::min(options.length, places_->length() - next_offset_)),
      own_series_{.check = BlockCheck(path.env)},
      series_(series != nullptr ? *series : own_series_),
      result_{.position = places_->position()} {}

Task<Result<GetResult>> FileReader::read() {
  const Buffer& head = places_->head();
  if (next_offset_ < std::min<uint64_t>(end_, head.size())) {
    const uint64_t length = std::min<uint64_t>(end_, head.size()) - next_offset_;
    CO_TRY_VOID(co_await sink_.write(head.slice(next_offset_, length)));
    next_offset_ += length;
    result_.bytes = length;
    if (options_.progress) options_.progress(result_.bytes);
  }
  if (next_offset_ < end_) CO_TRY_VOID(co_await read_blocks());
  co_return result_;
}

Task<Result<void>> FileReader::read_blocks() {
  const ec::ByteRange range{next_offset_, end_ - next_offset_};
  if (range.length <= kPieceBytes) {
    // A series chooses by itself how much to fetch.
    if (end_ < places_->length() && !series_.reached)
      fetch_ahead(path_.readahead.after(places_->file().file, range));
    if (auto extent = places_->known(range.offset);
        extent && first_piece(*extent, range.offset, end_) == range) {
      Piece piece(path_.env, std::move(extent), range);
      CO_TRY_VOID(co_await fetch_parts(piece));
      co_return co_await deliver(piece);
    }
  }
  FilePin hold(path_.leases(places_->session()), places_->hold_request());
  // The rest of its blocks will have to be asked for.
  if (options_.hold && places_->incomplete()) CO_TRY_VOID(co_await hold.try_to_take());
  Result<void> copied;
  co_await nursery(path_.env, [&](Nursery& children) {
    if (options_.hold) children.spawn(hold.keep());
    return copy(children, copied);
  });
  co_await hold.release();
  co_return copied;
}

Task<> FileReader::copy(Nursery& children, Result<void>& copied) {
  copied = co_await copy_all(children);
}

Task<Result<void>> FileReader::copy_all(Nursery& children) {
  std::deque<std::shared_ptr<Piece>> pieces;  // asked for and not delivered
  uint64_t bytes_ahead = 0;
  for (;;) {
    while (next_offset_ < end_ && (pieces.size() < 2 || bytes_ahead < path_.options.read_ahead)) {
      CO_TRY(extent, co_await places_->find(next_offset_));
      const ec::ByteRange range = first_piece(*extent, next_offset_, end_);
      pieces.push_back(std::make_shared<Piece>(path_.env, std::move(extent), range));
      children.spawn(fetch(pieces.back()));
      next_offset_ += range.length;
      bytes_ahead += range.length;
    }
    if (pieces.empty()) co_return Result<void>();
    Piece& piece = *pieces.front();
    co_await piece.done.wait();
    CO_TRY_VOID(piece.fetched);
    CO_TRY_VOID(co_await deliver(piece));
    bytes_ahead -= piece.range.length;
    pieces.pop_front();
  }
}

Task<> FileReader::fetch(std::shared_ptr<Piece> piece) {
  piece->fetched = co_await fetch_parts(*piece);
  piece->done.set();
}

Task<Result<void>> FileReader::fetch_parts(Piece& piece) {
  int relocations = 0;
  int denials = 0;
  for (uint64_t offset = piece.range.offset; offset < piece.range.end();) {
    if (offset >= piece.extent->file_offset + piece.extent->length) {
      CO_TRY(next, co_await places_->find(offset));
      piece.extent = std::move(next);
    }
    const metadata::LocatedBlock& extent = *piece.extent;
    CO_TRY(asked, wanted(extent, first_piece(extent, offset, piece.range.end())));
    auto bytes = co_await path_.cache.read(asked);
    // Planted bug M248: a read gives up when its capability has expired.
    if (!bytes && bytes.error().is(Code::kDenied)) {
      if (++denials > kNewCapabilitiesMax || MUTANT("M248"))
        co_return fail(std::move(bytes).error());
      CO_TRY(renewed, co_await places_->relocate(piece.extent, offset));
      if (!renewed) asked.reader->accept_refusals();
      if (renewed) piece.extent = std::move(renewed);
      continue;
    }
    if (!bytes) {
      if (++relocations > kRelocationsMax) co_return fail(std::move(bytes).error());
      CO_TRY(moved, co_await find_elsewhere(piece.extent, offset, std::move(bytes).error(),
                                            asked.reader->misplaced()));
      piece.extent = std::move(moved);
      continue;
    }
    if (asked.reader->troubled() && places_->take_refresh_turn())
      path_.in_background(refresh(places_, piece.extent, offset));
    piece.rebuilt_bytes += bytes->rebuilt_bytes;
    piece.parts.push_back({.block = extent.block,
                           .block_length = extent.block_length,
                           .digest = extent.digest,
                           .offset = asked.range.offset,
                           .pieces = std::move(bytes->pieces)});
    offset += asked.range.length;
  }
  co_return Result<void>();
}

// Gives `error` unless the bytes are at other places by now. Shards that are known as damaged are
// named only once too few others count as sound, which takes the verdicts that this read has
// caused.
Task<Result<FilePlaces::Extent>> FileReader::find_elsewhere(FilePlaces::Extent extent,
                                                            uint64_t offset, Error error,
                                                            bool misplaced) {
  const bool some_unnamed =
      error.is(Code::kCorrupt) && extent->shards.size() < extent->policy.width();
  if (some_unnamed) co_await path_.env.sleep(kVerdictsTake);
  if (!some_unnamed && !misplaced && !places_->may_have_moved(*extent))
    co_return fail(std::move(error));
  CO_TRY(moved, co_await places_->relocate(std::move(extent), offset));
  if (!moved) co_return fail(std::move(error));
  co_return std::move(moved);
}

// `range` is of the file, and lies within the extent.
Result<CellCache::Wanted> FileReader::wanted(const metadata::LocatedBlock& extent,
                                             ec::ByteRange range) const {
  TRY(reader, path_.readers.of(extent));
  const uint64_t offset = extent.block_offset + (range.offset - extent.file_offset);
  CellCache::Key key{extent.block, extent.generation, offset};
  // Planted bug M197: the cache knows bytes by their file and not by their block.
  if (MUTANT("M197")) key = {BlockId(places_->file().file.value), {}, range.offset};
  return CellCache::Wanted{key, std::move(reader), {offset, range.length}, options_.trace};
}

// Only in blocks whose places are known.
void FileReader::fetch_ahead(ec::ByteRange range) {
  const uint64_t end = std::min(range.end(), places_->length());
  for (uint64_t offset = range.offset; offset < end;) {
    const auto extent = places_->known(offset);
    if (!extent) return;
    const ec::ByteRange piece = first_piece(*extent, offset, end);
    auto asked = wanted(*extent, piece);
    auto task = asked ? path_.cache.fetch_ahead(*std::move(asked)) : std::nullopt;
    if (!task) return;
    path_.in_background(*std::move(task));
    offset = piece.end();
  }
}

Task<Result<void>> FileReader::deliver(Piece& piece) {
  series_.reached = piece.range.offset;
  for (BlockCheck::Part& part : piece.parts) {
    if (part.digest) {
      auto sound = co_await series_.check.add(part);
      // A client that is wrong about it costs others nothing but what they might have shared.
      if (!sound || path_.env.buggify("a sound block is disowned"))
        co_await disown(path_.calls.calls, {.block = part.block, .digest = *part.digest});
      if (!sound) co_return sound;
    }
    for (Buffer& bytes : part.pieces) {
      result_.bytes += bytes.size();
      CO_TRY_VOID(co_await sink_.write(std::move(bytes)));
    }
  }
  result_.rebuilt_bytes += piece.rebuilt_bytes;
  if (options_.progress) options_.progress(result_.bytes);
  co_return Result<void>();
}

}  // namespace dogfs::nodes
